package io.granary.node.features.following;

/** Why an owner takes no further steps on a connection. The message is the error for the runner. */
final class StepException extends Exception {

    private static final long serialVersionUID = 1L;

    StepException(String error) {
        super(error, null, false, false);
    }
}
