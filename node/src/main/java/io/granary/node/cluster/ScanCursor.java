package io.granary.node.cluster;

import io.granary.slots.Slot;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.nio.charset.StandardCharsets;

/**
 * A cursor of CLUSTERSCAN: {@code mark-{tag}-number}. The tag hashes to the slot where the scan continues, so clients route the cursor like
 * a key.
 *
 * @param mark identifies the node that has issued the number; {@link #NO_MARK} for the beginning of a slot
 * @param number unsigned
 */
record ScanCursor(String mark, int slot, long number) {

    static final String NO_MARK = "0";

    private static final CommandException INVALID = Errors.err("Invalid cursor");

    /** Parses a cursor other than {@code 0}. */
    static ScanCursor of(String text) {
        int tag = text.indexOf("-{");
        int end = text.indexOf("}-", tag + 2);
        if (tag < 1 || end < tag + 3 || text.startsWith("+", end + 2)) {
            throw INVALID;
        }
        try {
            int slot = Slot.of(text.substring(tag + 2, end).getBytes(StandardCharsets.ISO_8859_1));
            return new ScanCursor(text.substring(0, tag), slot, Long.parseUnsignedLong(text.substring(end + 2)));
        } catch (NumberFormatException _) {
            throw INVALID;
        }
    }
}
