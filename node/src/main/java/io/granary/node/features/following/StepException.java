package io.granary.node.features.following;

import java.io.IOException;

/** Ends the stream of steps between a runner and an owner, at either end. No later step on this connection was applied. */
public final class StepException extends IOException {

    private static final long serialVersionUID = 1L;

    private final transient StepRefusal refusal;

    public StepException(StepRefusal refusal) {
        super(refusal.text());
        this.refusal = refusal;
    }

    /** An error that says nothing about the state of a slot. */
    StepException(String error) {
        this(new StepRefusal.Failed(error));
    }

    public StepRefusal refusal() {
        return refusal;
    }
}
