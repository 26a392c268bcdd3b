package io.granary.node.scripting;

import io.granary.slots.command.Errors;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The flags that a script declares, in its first line ({@code #!lua flags=no-writes,allow-stale}) or when it registers a
 * function. A script without such a line may do what all scripts could do before Redis 7.
 *
 * @param compatible whether there is no such line
 */
public record ScriptFlags(
        boolean compatible, boolean noWrites, boolean allowOom, boolean allowStale, boolean noCluster, boolean anySlot) {

    public static final ScriptFlags COMPATIBLE = new ScriptFlags(true, false, false, false, false, true);

    /** In the order of FUNCTION LIST. */
    public static final List<String> NAMES = List.of("no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys");

    private static final String ENGINE = "#!lua";
    private static final String FLAGS = "flags=";

    /** The flags of a script that begins with a line. */
    public static ScriptFlags of(String firstLine) {
        if (!firstLine.startsWith("#!")) {
            return COMPATIBLE;
        }
        String[] words = firstLine.split(" +");
        if (!words[0].equalsIgnoreCase(ENGINE)) {
            throw Errors.err("Unexpected engine in script shebang: " + words[0]);
        }
        List<String> flags = List.of();
        for (int i = 1; i < words.length; i++) {
            if (!words[i].startsWith(FLAGS)) {
                throw Errors.err("Unknown lua shebang option: " + words[i]);
            }
            flags = List.of(words[i].substring(FLAGS.length()).split(","));
        }
        for (String flag : flags) {
            if (!flag.isEmpty() && !NAMES.contains(flag)) {
                throw Errors.err("Unexpected flag in script shebang: " + flag);
            }
        }
        return of(flags);
    }

    /** The flags with these names. */
    public static ScriptFlags of(Collection<String> flags) {
        return new ScriptFlags(false, flags.contains(NAMES.get(0)), flags.contains(NAMES.get(1)), flags.contains(NAMES.get(2)),
                flags.contains(NAMES.get(3)), flags.contains(NAMES.get(4)));
    }

    /** The names of the flags that are set. */
    public List<String> names() {
        boolean[] set = {noWrites, allowOom, allowStale, noCluster, !compatible && anySlot};
        return IntStream.range(0, set.length).filter(i -> set[i]).mapToObj(NAMES::get).toList();
    }
}
