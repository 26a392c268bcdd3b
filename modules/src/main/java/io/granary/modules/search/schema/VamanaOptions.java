package io.granary.modules.search.schema;

import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Finds the options of SVS-VAMANA that need a compression which the field lacks. Redis rejects them. Release 0.6.0 has stored them, so
 * {@link Definition#parse} ignores them.
 */
public final class VamanaOptions {

    private VamanaOptions() {}

    /** Rejects the arguments of FT.CREATE or FT.ALTER if they have such an option. */
    public static void requireRelevant(List<String> arguments) {
        relevant(arguments, error -> {
            throw new CommandException(error);
        });
    }

    /** The stored arguments of an index without such options. */
    public static List<String> relevant(List<String> arguments) {
        return relevant(arguments, _ -> { });
    }

    private static List<String> relevant(List<String> arguments, Consumer<String> errors) {
        List<String> all = new ArrayList<>(arguments);
        for (int at = 2; at < all.size(); at++) {
            if (all.get(at - 2).equalsIgnoreCase("VECTOR") && all.get(at - 1).equalsIgnoreCase("SVS-VAMANA")
                    && all.get(at).matches("\\d{1,4}") && at + Integer.parseInt(all.get(at)) < all.size()) {
                List<String> options = all.subList(at + 1, at + 1 + Integer.parseInt(all.get(at)));
                int named = indexOf(options, "COMPRESSION");
                String compression = named < 0 ? "" : options.get(named + 1).toUpperCase(Locale.ROOT);
                if (compression.isEmpty() && remove(options, "TRAINING_THRESHOLD")) {
                    errors.accept("TRAINING_THRESHOLD is irrelevant when compression was not requested");
                }
                if (!compression.startsWith("LEANVEC") && remove(options, "REDUCE")) {
                    errors.accept("REDUCE is irrelevant when compression is not of type LeanVec");
                }
                all.set(at, Integer.toString(options.size()));
            }
        }
        return all;
    }

    private static boolean remove(List<String> options, String name) {
        int size = options.size();
        for (int at = indexOf(options, name); at >= 0; at = indexOf(options, name)) {
            options.subList(at, at + 2).clear();
        }
        return options.size() < size;
    }

    private static int indexOf(List<String> options, String name) {
        for (int at = 0; at + 1 < options.size(); at += 2) {
            if (options.get(at).equalsIgnoreCase(name)) {
                return at;
            }
        }
        return -1;
    }
}
