package io.granary.node.slotmigration;

/** Thrown when the thread of an {@link Export} finds that the migration was cancelled or has failed. */
final class GivenUp extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient End end;

    /** The reason why a migration ends before the slots are granted, and its final state. */
    record End(JobState state, String why) {}

    GivenUp(End end) {
        super(end.why, null, false, false);
        this.end = end;
    }

    static GivenUp failed(String why) {
        return new GivenUp(new End(JobState.FAILED, why));
    }

    End end() {
        return end;
    }
}
