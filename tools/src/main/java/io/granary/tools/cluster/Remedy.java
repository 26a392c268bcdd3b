package io.granary.tools.cluster;

import java.util.List;
import java.util.stream.Stream;

/**
 * What an operator should do. A report gives each remedy once, and {@link #repeats} decides this without reading the words.
 *
 * @param subjects the nodes, codes and figures in which two remedies with this action can differ
 * @param causes the problems of other findings that the text names before the step
 * @param text a sentence without its full stop. A command stands at its end
 */
public record Remedy(Action action, List<?> subjects, List<Complaint> causes, String text) {

    static final Remedy NONE = own("");

    /** The kinds of steps. */
    public enum Action {
        /** A step that belongs to its finding, such as making room on the disk of this node. Each finding needs it. */
        OWN,
        /** The usual remedy of a problem, in the words of the node. */
        USUAL,
        /** The step that this tool has worked out for a problem. */
        SPECIFIC,
        START_NODES,
        AWAIT_SYNC,
        ADD_REPLICA,
        ASSIGN_SLOTS,
        CLOSE_SLOTS,
        LOG_IN,
        UPGRADE,
        SET_PROMISE,
        SET_VOTERS
    }

    static Remedy of(Action action, String text, Object... subjects) {
        return new Remedy(action, List.of(subjects), List.of(), text);
    }

    static Remedy own(String text) {
        return of(Action.OWN, text);
    }

    /** The same step for a consequence. Its text begins with the cause. */
    Remedy after(Complaint cause, Survey survey) {
        return new Remedy(action, subjects, Stream.concat(Stream.of(cause), causes.stream()).toList(),
                survey.sentence(cause) + ". " + text);
    }

    /** Whether an operator who has read the earlier remedy learns nothing from this one. One command closes slots and assigns them. */
    boolean repeats(Remedy earlier) {
        return (action != Action.OWN && action == earlier.action && subjects.equals(earlier.subjects))
                || (action == Action.ASSIGN_SLOTS && earlier.action == Action.CLOSE_SLOTS);
    }

    /** The text as a part of another sentence. */
    String clause() {
        return Character.toLowerCase(text.charAt(0)) + text.substring(1);
    }
}
