package io.granary.modules.search.schema;

import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;

/** Arguments that a parser takes one after the other. Each character stands for one byte. */
public final class Words {

    private static final int BYTES_MAX = 1 << 20;

    public static final CommandException TOO_LONG = new CommandException("ERR the arguments have more than " + BYTES_MAX + " bytes");

    private final List<String> words;
    private int next;

    public Words(List<String> words) {
        this.words = words;
    }

    /** The arguments of a request from one on. */
    public static Words of(Request request, int first) {
        List<String> words = new ArrayList<>();
        long bytes = 0;
        for (int i = first; i < request.count(); i++) {
            bytes += request.length(i);
            if (bytes > BYTES_MAX) {
                throw TOO_LONG;
            }
            words.add(request.toText(i));
        }
        return new Words(words);
    }

    public boolean hasNext() {
        return next < words.size();
    }

    /** The number of words that are left. */
    public int left() {
        return words.size() - next;
    }

    /** The words that are left. */
    public List<String> rest() {
        return words.subList(next, words.size());
    }

    public List<String> all() {
        return words;
    }

    /** The next word, which is not taken. */
    public String peek() {
        return words.get(next);
    }

    /** The word that was taken last. */
    public String previous() {
        return words.get(next - 1);
    }

    /** Takes the next word if it is this one, in any case. */
    public boolean take(String word) {
        boolean found = hasNext() && peek().equalsIgnoreCase(word);
        next += found ? 1 : 0;
        return found;
    }

    /** Takes the next word, which belongs to an option. */
    public String take(String option, String what) {
        if (!hasNext()) {
            throw new CommandException("Bad arguments for " + option + ": Expected " + what + ", but there are no more arguments");
        }
        return words.get(next++);
    }

    /** Takes a whole number that belongs to an option. */
    public int number(String option, int min, int max) {
        String word = take(option, "a number");
        try {
            int number = Integer.parseInt(word);
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw invalid(option);
    }

    /** Takes a number that belongs to an option. */
    public double decimal(String option) {
        String word = take(option, "a number");
        try {
            double number = Double.parseDouble(word);
            if (!Double.isNaN(number)) {
                return number;
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw invalid(option);
    }

    /** The error for a word that is not a valid number for its option. */
    public static CommandException invalid(String option) {
        return new CommandException("Bad arguments for " + option + ": Could not convert argument to expected type");
    }

    /** Takes a list: the number of its words, and then the words. */
    public List<String> list(String option) {
        int count = number(option, 0, Integer.MAX_VALUE);
        if (count > left()) {
            throw new CommandException("Bad arguments for " + option + ": Expected an argument, but none provided");
        }
        List<String> list = List.copyOf(words.subList(next, next + count));
        next += count;
        return list;
    }
}
