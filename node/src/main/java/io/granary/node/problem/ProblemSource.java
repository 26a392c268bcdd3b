package io.granary.node.problem;

/** A part of a node that knows whether something is wrong with it. */
@FunctionalInterface
public interface ProblemSource {

    /** Adds the present problems. Any thread calls this, once a second or more often. It only reads state, and never waits. */
    void report(ProblemReport report);

    /** An operator or a monitor wants the list. The source may start a check that would cost an idle node too much. */
    default void asked() {}
}
