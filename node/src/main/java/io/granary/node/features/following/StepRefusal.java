package io.granary.node.features.following;

import io.granary.slots.Slot;
import java.util.Set;

/**
 * Why the owner of a slot accepts no further steps on a connection. The owner sends {@link #text} as an error, and the runner parses it
 * with {@link #of}. They may run different releases, so the texts never change.
 */
public sealed interface StepRefusal {

    /** The error, with its code. */
    String text();

    /**
     * A step before this one is missing. The runner sends it again.
     *
     * @param position the last step that the slot has, or {@link #NOT_CLEARED}
     */
    record Gap(int slot, long position) implements StepRefusal {

        /** The slot was not cleared for this copy. */
        public static final long NOT_CLEARED = -1;

        @Override
        public String text() {
            return "GAP " + slot + " " + position;
        }
    }

    /** Another link or runner has begun a later copy of the slot. */
    record Superseded(int slot, long copyNumber) implements StepRefusal {
        @Override
        public String text() {
            return "TERM " + slot + " " + copyNumber;
        }
    }

    /** The slot contains only a part of a step, so it needs a new copy. */
    record Corrupt(int slot, String reason) implements StepRefusal {
        @Override
        public String text() {
            return "LOST " + slot + " " + reason;
        }
    }

    /** A command of the step fails with this error, and would do so again. */
    record Rejected(int slot, String error) implements StepRefusal {
        @Override
        public String text() {
            return "REFUSED " + slot + " " + error;
        }
    }

    /** The plan is no longer in force. */
    record Ended(String reason) implements StepRefusal {
        @Override
        public String text() {
            return "ENDED " + reason;
        }
    }

    /** The slot has another owner now, or the owner is busy or unreachable. The runner retries soon. */
    record Retryable(String text) implements StepRefusal {

        private static final Set<String> CODES =
                Set.of("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "READONLY", "MASTERDOWN", "BUSY", "NOREPLICAS", "MISCONF");
    }

    /** The owner has another problem, such as a lack of memory. */
    record Failed(String text) implements StepRefusal {}

    /** Reads the error of an owner, without its leading {@code -}. */
    static StepRefusal of(String error) {
        String[] words = error.split(" ", 3);
        if (Retryable.CODES.contains(words[0])) {
            return new Retryable(error);
        }
        if (error.startsWith("ENDED ")) {
            return new Ended(error.substring("ENDED ".length()));
        }
        try {
            int slot = words.length == 3 ? Integer.parseInt(words[1]) : -1;
            return !Slot.isValid(slot) ? new Failed(error) : switch (words[0]) {
                case "GAP" -> new Gap(slot, Long.parseLong(words[2]));
                case "TERM" -> new Superseded(slot, Long.parseLong(words[2]));
                case "LOST" -> new Corrupt(slot, words[2]);
                case "REFUSED" -> new Rejected(slot, words[2]);
                default -> new Failed(error);
            };
        } catch (NumberFormatException _) {
            return new Failed(error);
        }
    }
}
