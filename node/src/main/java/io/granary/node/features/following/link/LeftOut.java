package io.granary.node.features.following.link;

import io.granary.node.replay.SearchDefinitions;
import io.granary.resp.Request;
import io.granary.slots.command.DeliveryLog;
import io.granary.slots.keyspace.ReservedKeys;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Locale;

/**
 * The filter of what is not copied: {@code type:NAME}, as TYPE prints the name, and {@code command:NAME}. A name that ends with {@code *}
 * is a prefix. Pub/sub messages and the definitions of search indexes are always left out, because they change no key. The take-over lists
 * the indexes ({@link ShardWrites}). The markers with which the upstream has followed another server are left out, too, because they would
 * overwrite those of this cluster. Delivery records belong to the clients of the upstream.
 */
public final class LeftOut {

    private static final String TYPE = "type:";
    private static final String COMMAND = "command:";
    private static final int NAME_CHARS_MAX = 128;

    private final List<String> types;
    private final List<String> commands;

    public LeftOut(List<String> entries) {
        types = names(entries, TYPE);
        commands = names(entries, COMMAND);
    }

    private static List<String> names(List<String> entries, String kind) {
        return entries.stream().filter(entry -> entry.startsWith(kind))
                .map(entry -> entry.substring(kind.length()).toLowerCase(Locale.ROOT)).toList();
    }

    /** What the operator can do about a command or type that this version does not have. */
    static String advice(Target target, String name) {
        return target.isStandby() ? "Upgrade the standby to the version of the active site"
                : "To copy everything else, run 'granary following --stop --discard', and then 'granary follow' with --leave-out " + name;
    }

    /** Whether the values of a module's type are left out. */
    boolean hasType(String name) {
        return has(types, name.toLowerCase(Locale.ROOT));
    }

    /** Whether the cluster keeps its own libraries of functions, and gets no change of those of the upstream. */
    public boolean hasFunctions() {
        return types.contains("functions");
    }

    /** Whether a key is left out. */
    static boolean hasKey(MemorySegment key, long length) {
        return ReservedKeys.isOfFollowing(key, 0, Math.toIntExact(length));
    }

    /** Whether a request of the log is left out. */
    boolean hasCommand(Request request) {
        return SearchDefinitions.contain(request) || request.is(0, "PUBLISH") || request.is(0, "SPUBLISH")
                || (request.count() > 1 && ReservedKeys.isOfFollowing(request.bytes(), request.offset(1), request.length(1)))
                || DeliveryLog.contains(request)
                || (!commands.isEmpty() && has(commands, request.toText(0, NAME_CHARS_MAX).toLowerCase(Locale.ROOT)));
    }

    private static boolean has(List<String> names, String name) {
        return names.stream().anyMatch(
                each -> each.endsWith("*") ? name.startsWith(each.substring(0, each.length() - 1)) : name.equals(each));
    }
}
