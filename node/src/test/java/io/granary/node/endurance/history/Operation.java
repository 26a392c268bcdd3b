package io.granary.node.endurance.history;

/**
 * One request of a client, with its outcome. All times of a history come from one clock, in any unit.
 *
 * @param start a time before the client sent the request
 * @param end a time after the client got the reply, or gave up
 * @param text the client, the request and the reply, for the message of an anomaly
 */
public record Operation(String key, Action action, Outcome outcome, long start, long end, String text) {

    /** What the client knows of the effect. */
    public enum Outcome {
        /** The operation took effect between its start and its end. */
        DONE,
        /** It may take effect at any time after its start, or never. Its reply has shown nothing. */
        UNKNOWN,
        /** An error has said that it has not run. */
        REFUSED
    }

    /** The last moment at which the operation can have taken effect. */
    long deadline() {
        return outcome == Outcome.DONE ? end : Long.MAX_VALUE;
    }

    @Override
    public String toString() {
        return "%d to %d %s: %s".formatted(start, end, outcome, text);
    }
}
