package io.granary.node.features.following.link;

/** The copy cannot continue, so a new one must start. */
final class CopyFailure extends Exception {

    private static final long serialVersionUID = 1L;

    CopyFailure(String reason) {
        super(reason, null, false, false);
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
