package io.granary.node.tracking;

import io.granary.slots.command.Errors;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.SlotCall;
import io.granary.slots.roster.PackedNames;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The options of CLIENT TRACKING.
 *
 * @param redirect the client that gets the messages, 0 for the caller
 * @param broadcast BCAST: tells of all keys that begin with one of the prefixes, of all keys if there is none
 */
record TrackingOptions(
        long redirect, boolean broadcast, boolean optIn, boolean optOut, boolean noLoop, List<byte[]> prefixes) {

    /** What a prefix takes beside its bytes while the command runs, about. */
    private static final int PREFIX_BYTES = 128;

    /** Reads what stands behind ON or OFF. */
    static TrackingOptions parse(SlotCall call, LongPredicate isConnected) {
        long redirect = 0;
        boolean broadcast = false;
        boolean optIn = false;
        boolean optOut = false;
        boolean noLoop = false;
        List<byte[]> prefixes = new ArrayList<>();
        for (int i = 3; i < call.argc(); i++) {
            String option = call.request().toText(i).toUpperCase(Locale.ROOT);
            boolean more = i + 1 < call.argc();
            if (option.equals("REDIRECT") && more) {
                redirect = redirect(call, ++i, redirect, isConnected);
            } else if (option.equals("PREFIX") && more) {
                prefixes.add(HeapRoom.copy(call.request(), ++i));
            } else {
                switch (option) {
                    case "BCAST" -> broadcast = true;
                    case "OPTIN" -> optIn = true;
                    case "OPTOUT" -> optOut = true;
                    case "NOLOOP" -> noLoop = true;
                    default -> throw Errors.SYNTAX;
                }
            }
        }
        return new TrackingOptions(redirect, broadcast, optIn, optOut, noLoop, prefixes);
    }

    private static long redirect(SlotCall call, int argument, long before, LongPredicate isConnected) {
        if (before != 0) {
            throw Errors.err("A client can only redirect to a single other client");
        }
        long id = call.integerArg(argument);
        if (!isConnected.test(id)) {
            throw Errors.err("The client ID you want redirect to does not exist");
        }
        return id;
    }

    /** Refuses options that contradict each other or the client's current options. */
    void check(@Nullable TrackingOptions before) {
        if (!broadcast && !prefixes.isEmpty()) {
            throw Errors.err("PREFIX option requires BCAST mode to be enabled");
        }
        if (before != null && before.broadcast != broadcast) {
            throw Errors.err("You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling"
                    + " it with a different mode.");
        }
        if (broadcast && (optIn || optOut)) {
            throw Errors.err("OPTIN and OPTOUT are not compatible with BCAST");
        }
        if (optIn && optOut) {
            throw Errors.err("You can't specify both OPTIN mode and OPTOUT mode");
        }
        if (before != null && ((optIn && before.optOut) || (optOut && before.optIn))) {
            throw Errors.err("You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling"
                    + " it with a different mode.");
        }
        if (broadcast) {
            List<byte[]> existing = before == null ? List.of() : before.prefixes;
            requireRoom(existing);
            checkOverlaps(existing);
        }
    }

    /** The command unpacks the earlier prefixes, sorts them with the new ones, and packs all into one array. */
    private void requireRoom(List<byte[]> existing) {
        long bytes = Stream.concat(existing.stream(), prefixes.stream()).mapToLong(prefix -> PREFIX_BYTES + 2L * prefix.length).sum();
        HeapRoom.require(bytes / 2 < Integer.MAX_VALUE ? bytes : Long.MAX_VALUE);
    }

    private void checkOverlaps(List<byte[]> existing) {
        Set<byte[]> overlapping = overlapping(Stream.concat(existing.stream(), prefixes.stream()));
        for (int i = 0; i < prefixes.size(); i++) {
            if (!overlapping.contains(prefixes.get(i))) {
                continue;
            }
            for (byte[] other : existing) {
                checkOverlap(prefixes.get(i), other, "an existing");
            }
            for (byte[] other : prefixes.subList(i + 1, prefixes.size())) {
                checkOverlap(prefixes.get(i), other, "another provided");
            }
        }
    }

    /** The prefixes that overlap with any other. In sorted order, each prefix is followed by all that begin with it. */
    private static Set<byte[]> overlapping(Stream<byte[]> all) {
        Set<byte[]> found = new TreeSet<>(Arrays::compareUnsigned);
        byte[] shortest = null;
        for (byte[] prefix : all.sorted(Arrays::compareUnsigned).toList()) {
            if (shortest != null && overlap(shortest, prefix)) {
                found.add(shortest);
                found.add(prefix);
            } else {
                shortest = prefix;
            }
        }
        return found;
    }

    private static boolean overlap(byte[] prefix, byte[] other) {
        int length = Math.min(prefix.length, other.length);
        return Arrays.equals(prefix, 0, length, other, 0, length);
    }

    private static void checkOverlap(byte[] prefix, byte[] other, String which) {
        if (overlap(prefix, other)) {
            throw Errors.err("Prefix '" + text(prefix) + "' overlaps with " + which + " prefix '" + text(other)
                    + "'. Prefixes for a single client must not overlap.");
        }
    }

    private static String text(byte[] prefix) {
        return new String(prefix, StandardCharsets.ISO_8859_1);
    }

    /** Returns these options with the client's earlier prefixes added. */
    TrackingOptions with(List<byte[]> earlier) {
        Set<byte[]> all = new TreeSet<>(Arrays::compareUnsigned);
        all.addAll(earlier);
        all.addAll(broadcast && prefixes.isEmpty() ? List.of(new byte[0]) : prefixes);
        return new TrackingOptions(redirect, broadcast, optIn, optOut, noLoop, PackedNames.of(List.copyOf(all)));
    }
}
