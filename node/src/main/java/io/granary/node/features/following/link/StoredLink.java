package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.features.following.ReservedNames;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How far a link has come, in a key of the cluster. The owner of this key's slot is the runner. So after a failover or a move of the slot,
 * the next runner knows where to continue. For one thread.
 */
final class StoredLink implements AutoCloseable {

    private static final long UPDATE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final List<String> FIELDS = List.of("term", "id", "offset", "database", "servers", "slots", "last", "lineage");
    private static final Pattern SHARD = Pattern.compile("(" + UpstreamShard.PREFIX + "[0-9a-f-]+)term");

    /**
     * The state of a link.
     *
     * @param copyNumber the number of the copy
     * @param id the replication ID of the upstream; empty as long as the snapshot is not copied
     * @param offset the offset of the upstream up to which everything was applied
     * @param database the database that the upstream had selected there
     * @param servers the primary and the replicas of the upstream
     * @param slots the numbers of the copies of the slots, as {@link SlotCopies} writes them
     * @param last the last step of each owner, as {@link LastSteps} writes them
     * @param lineage as {@link Lineage#text} writes it
     */
    record State(long copyNumber, String id, long offset, int database, List<Server> servers, String slots, String last, String lineage) {

        /** A state without slots. */
        State(long copyNumber, String id, long offset, int database, List<Server> servers) {
            this(copyNumber, id, offset, database, servers, "", "", "");
        }

        boolean isContinuable() {
            return !id.isEmpty();
        }

        /** The state of a link that does not have some slots. */
        State without(SlotSet lost, ClusterView view) {
            long[] copyNumbers = SlotCopies.parse(slots);
            long[] previous = LastSteps.parse(last);
            lost.forEach(slot -> {
                copyNumbers[slot] = 0;
                previous[slot] = 0;
            });
            return new State(copyNumber, id, offset, database, servers, SlotCopies.text(copyNumbers),
                    LastSteps.text(copyNumbers, previous, view), lineage);
        }
    }

    private final BackgroundCommands commands;
    private final int slot;
    private final byte[] key;
    /** The fields of this link. All links have the same key. */
    private final byte[][] fields;
    /** What {@link #update} has written last, and when. */
    private @Nullable State updated;
    private long updatedNanos;

    /** @param name the name of the link */
    StoredLink(BackgroundCommands commands, int slot, String name) {
        this.commands = commands;
        this.slot = slot;
        key = ReservedNames.link(slot);
        fields = FIELDS.stream().map(field -> bytes(name + field)).toArray(byte[][]::new);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The stored state; null if the link has not begun. */
    @Nullable State read() throws IOException {
        Frame found = run(bytes("HMGET"), key, fields[0], fields[1], fields[2], fields[3], fields[4], fields[5], fields[6], fields[7]);
        List<Frame> values = found.items();
        // 0.2.0 does not write the last field
        if (values.stream().limit(FIELDS.size() - 1L).anyMatch(Frame.Null.class::isInstance)) {
            return null;
        }
        return new State(
                Long.parseLong(values.get(0).text()), values.get(1).text(), Long.parseLong(values.get(2).text()),
                Integer.parseInt(values.get(3).text()), Server.parse(values.get(4).text()), values.get(5).text(), values.get(6).text(),
                values.get(7) instanceof Frame.Null ? "" : values.get(7).text());
    }

    /** The names of the links to shards of a cluster that have a state. */
    List<String> shards() throws IOException {
        return run(bytes("HKEYS"), key).items().stream().map(Frame::text).map(SHARD::matcher).filter(Matcher::matches)
                .map(found -> found.group(1)).toList();
    }

    void write(State state) throws IOException {
        run(bytes("HSET"), key, fields[0], bytes(Long.toString(state.copyNumber())), fields[1], bytes(state.id()),
                fields[2], bytes(Long.toString(state.offset())), fields[3], bytes(Integer.toString(state.database())),
                fields[4], bytes(Server.text(state.servers())), fields[5],
                bytes(state.slots()), fields[6], bytes(state.last()), fields[7], bytes(state.lineage()));
    }

    /** Deletes the states of all links. */
    void deleteAll() throws IOException {
        run(bytes("DEL"), key);
    }

    /** Writes the state of a copy if it has changed, but not more often than once a second. */
    void update(long copyNumber, long nowNanos, Supplier<State> present) throws IOException {
        if (updated == null || updated.copyNumber() != copyNumber || nowNanos - updatedNanos > UPDATE_NANOS) {
            State state = present.get();
            if (!state.equals(updated)) {
                write(state);
                updated = state;
                updatedNanos = nowNanos;
            }
        }
    }

    /** Runs a command on the key. Fails if this node does not own the slot at this moment. */
    private Frame run(byte[]... command) throws IOException {
        Frame[] reply = new Frame[1];
        boolean ran = commands.inSlot(slot, () -> reply[0] = commands.run(command));
        if (!ran) {
            throw new IOException("this node may not change slot " + slot + " at the moment");
        }
        if (reply[0].isError()) {
            throw new IOException(reply[0].text());
        }
        return reply[0];
    }

    @Override
    public void close() {
        commands.close();
    }
}
