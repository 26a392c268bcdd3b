package io.granary.node.features.following.link;

import java.io.IOException;

/** The owner of a slot has refused a step, or cannot be reached. No later step on its connection was done. */
final class StepRefusal extends IOException {

    private static final long serialVersionUID = 1L;

    /** What the runner has to do. */
    enum Kind {
        /** The slot has another owner now, the owner is busy or cannot be reached: send the steps again soon. */
        LATER,
        /** The owner has lost steps that it had acknowledged: send them again, too. */
        GAP,
        /** The slot contains a part of a step only: begin a new copy. */
        DAMAGED,
        /** Another runner has begun a later copy, or nothing is followed any more. */
        SUPERSEDED,
        /** A command of the step fails whenever it is repeated. */
        REFUSED,
        /** The owner has another problem. */
        FAILED
    }

    private final Kind kind;

    private StepRefusal(Kind kind, String text) {
        super(text);
        this.kind = kind;
    }

    static StepRefusal later(String text) {
        return new StepRefusal(Kind.LATER, text);
    }

    /** @param error the reply of the owner, without the character in front of an error */
    static StepRefusal of(String error) {
        int blank = error.indexOf(' ');
        return new StepRefusal(switch (blank < 0 ? error : error.substring(0, blank)) {
            case "GAP" -> Kind.GAP;
            case "LOST" -> Kind.DAMAGED;
            case "REFUSED" -> Kind.REFUSED;
            case "TERM", "ENDED" -> Kind.SUPERSEDED;
            case "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "READONLY", "MASTERDOWN", "BUSY", "NOREPLICAS", "MISCONF" -> Kind.LATER;
            default -> Kind.FAILED;
        }, error);
    }

    Kind kind() {
        return kind;
    }

    String text() {
        return String.valueOf(getMessage());
    }
}
