package io.granary.node.dispatch;

/** Ends a step of a command that continues, or starts over, later. An exception, so that other commands need no check. */
final class StepEndedException extends RuntimeException {

    private static final long serialVersionUID = 1;

    static final StepEndedException INSTANCE = new StepEndedException();

    private StepEndedException() {
        super(null, null, false, false);
    }
}
