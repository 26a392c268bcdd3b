package io.granary.gossip;

/**
 * The inputs of the cluster state machine. A link is one connection. Its number is never used again. The state machine numbers
 * the links that it requests with {@link Output.Connect} upwards from 1. The driver numbers the links that it accepts downwards
 * from -1.
 */
public sealed interface Input {

    /** The first input of all: the machine answers with its first save, its first view and its first connections. */
    record Started() implements Input {}

    /** Time has passed. {@code Gossip.tickMs} says when the next one is due: ten times a second, or less often in a calm cluster. */
    record Tick() implements Input {}

    /** The connection that {@link Output.Connect} has requested is established; {@code localIp} is this node's address on it. */
    record LinkUp(long link, String localIp) implements Input {}

    /**
     * This node has started without all of its earlier data: it has none, or a snapshot that may be older than its last write.
     * This input follows {@link Started}, and {@link Replicated} with the offset of the present data, which is 0 if there is
     * none.
     */
    record StartedBehind() implements Input {}

    /** As {@link StartedBehind}, but the files are those of an orderly shutdown. A later process may still have acknowledged more. */
    record StartedWhole() implements Input {}

    /**
     * A link is gone, or could not be made; {@code refused} if the peer's host answered that no process listens on the
     * port.
     */
    record LinkDown(long link, boolean refused) implements Input {}

    /** A peer has connected to us. */
    record Accepted(long link, String peerIp, String localIp) implements Input {}

    /** A message that was whole and well-formed has come in on a link. */
    record Received(long link, BusMessage message) implements Input {}

    /** An operator asks for a change; answered by {@link Output.Answer} with the same number. */
    record Asked(long number, OperatorRequest request) implements Input {}

    /** Settings have changed. */
    record Reconfigured(GossipSettings settings) implements Input {}

    /**
     * The save of this generation is stored, which includes every earlier one. If it had to be synced, it survives a power cut.
     */
    record Saved(long generation) implements Input {}

    /**
     * The state of this node's replication. The driver sends it before each tick, and as soon as the replica has reached the
     * offset of {@link Output.AwaitOffset}.
     */
    record Replicated(ReplicationStatus status) implements Input {}

    /**
     * The writes are paused, as {@link Output.PauseWrites} has requested. The replication stream ends at {@code offset} until
     * they resume.
     */
    record WritesPaused(long offset) implements Input {}

    /**
     * The set of keyspace events to which this node's clients are subscribed has changed. Other Granary nodes are told.
     *
     * @param names the events, in a form that only the caller interprets; each character stands for a byte; empty for none
     */
    record EventInterest(String names) implements Input {}

    /**
     * Whether clients write. A primary starts as if they did. Without writes it need not renew its lease, and the first write then
     * waits for one round trip.
     */
    record LeaseDemand(boolean needed) implements Input {}

    /**
     * This node has another version of the document that the nodes share. Other Granary nodes are told.
     *
     * @param version a text that only the caller interprets; each character stands for a byte; empty if the node shares nothing
     */
    record SharedVersion(String version) implements Input {}

    /** A majority of the record's set has its floor, and each further write waits for that set. So the voters may store it. */
    record Proposed(InSyncRecord record) implements Input {}

    /** The save of this generation could not be stored. */
    record SaveFailed(long generation, String reason) implements Input {}
}
