package io.granary.node.features.following.link;

import static io.granary.node.config.Latin1.bytes;

import io.granary.node.config.Latin1;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.ReservedNames;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.resp.Frame;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The persistent state of a runner, in a hash of the cluster. The owner of this key's slot is the runner, so after a failover or a
 * migration of the slot, the next runner knows where to resume. Each method fails if this node does not own the slot. Not thread-safe.
 *
 * <p>Each of the six records is stored as a {@link Row}: the same eight fields, prefixed with the record's name. Earlier releases read
 * these fields, so a value must not move to another field. A method that reads returns null if nothing is stored.
 */
public final class RunnerStore implements AutoCloseable {

    private static final long UPDATE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final List<String> FIELDS = List.of("term", "id", "offset", "database", "servers", "slots", "last", "lineage");
    private static final Pattern SHARD = Pattern.compile("(" + UpstreamShard.PREFIX + "[0-9a-f-]+)term");

    private static final String RECEIVER = "-receiver";
    private static final String UPSTREAM = "-servers";
    private static final String DECISION = "-end";
    private static final String COMPLETE = "-complete";
    private static final String SWITCH = "-switch";

    /** The run of a link that has received the log last. */
    record Receiver(String run) {}

    /**
     * What the runner of a plan knows about the whole upstream.
     *
     * @param emptied as {@link LostShards#emptied} writes them
     */
    public record UpstreamState(long firstCopyNumber, List<Server> servers, List<UpstreamShard> shards, String emptied) {

        public UpstreamState {
            shards = shards.stream().sorted(Comparator.comparing(UpstreamShard::id)).toList();
        }
    }

    /** The decision to take over from the upstream of a plan, whose servers refuse writes. */
    public record TakeOverDecision(long firstCopyNumber, List<Server> refusing) {}

    /**
     * The checkpoint of all slots at which a standby had each write from before a time.
     *
     * @param slots as {@link SlotCopies} writes them
     * @param last as {@link LastSteps} writes them
     */
    public record CompleteCopy(long firstCopyNumber, long upToMs, String slots, String last) {

        /** Its slots belong to several logs, so it has no offset. */
        public Checkpoint checkpoint() {
            return new Checkpoint(ResumePoint.inLog(0, 0), SlotCopies.parse(slots), LastSteps.parse(last), 0);
        }
    }

    /** The switchover that has started an epoch, with the text of its switch point. */
    public record SwitchRecord(long epoch, String point) {}

    /** The values of {@link #FIELDS}. */
    private record Row(long term, String id, long offset, int database, List<Server> servers, String slots, String last, String lineage) {}

    private final BackgroundCommands commands;
    private final int slot;
    private final byte[] key;
    /** What {@link #update} has written last, and when. */
    private @Nullable LinkState updated;
    private long updatedNanos;

    RunnerStore(BackgroundCommands commands, int slot) {
        this.commands = commands;
        this.slot = slot;
        key = ReservedNames.link(slot);
    }

    /** The names of the links to shards of a cluster that have a state. */
    public List<String> shards() throws IOException {
        return run("HKEYS", List.of()).items().stream().map(Frame::text).map(SHARD::matcher).filter(Matcher::matches)
                .map(found -> found.group(1)).toList();
    }

    /** @param link empty for an upstream without cluster mode */
    public @Nullable LinkState link(String link) throws IOException {
        Row row = readRow(link);
        return row == null ? null
                : new LinkState(row.term, row.id, row.offset, row.database, row.servers, row.slots, row.last, row.lineage);
    }

    @Nullable Receiver receiver(String link) throws IOException {
        Row row = readRow(link + RECEIVER);
        return row == null ? null : new Receiver(row.id);
    }

    @Nullable UpstreamState upstream(FollowPlan plan) throws IOException {
        Row row = readRow(UPSTREAM, plan.firstCopyNumber());
        return row == null ? null : new UpstreamState(row.term, row.servers, UpstreamShard.parse(row.slots), row.last);
    }

    public @Nullable TakeOverDecision decision(FollowPlan plan) throws IOException {
        Row row = readRow(DECISION, plan.firstCopyNumber());
        return row == null ? null : new TakeOverDecision(row.term, row.servers);
    }

    public @Nullable CompleteCopy completeCopy(FollowPlan plan) throws IOException {
        Row row = readRow(COMPLETE, plan.firstCopyNumber());
        return row == null ? null : new CompleteCopy(row.term, row.offset, row.slots, row.last);
    }

    public @Nullable SwitchRecord switchTo(long epoch) throws IOException {
        Row row = readRow(SWITCH, epoch);
        return row == null ? null : new SwitchRecord(row.term, row.slots);
    }

    public void write(String link, LinkState state) throws IOException {
        writeRow(link, new Row(state.copyNumber(), state.id(), state.offset(), state.database(), state.servers(), state.slots(),
                state.last(), state.lineage()));
    }

    void write(String link, Receiver receiver) throws IOException {
        writeRow(link + RECEIVER, new Row(0, receiver.run, 0, 0, List.of(), "", "", ""));
    }

    public void write(UpstreamState state) throws IOException {
        writeRow(UPSTREAM, new Row(state.firstCopyNumber, "", 0, 0, state.servers, UpstreamShard.text(state.shards), state.emptied, ""));
    }

    public void write(TakeOverDecision decision) throws IOException {
        writeRow(DECISION, new Row(decision.firstCopyNumber, "", 0, 0, decision.refusing, "", "", ""));
    }

    public void write(CompleteCopy copy) throws IOException {
        writeRow(COMPLETE, new Row(copy.firstCopyNumber, "", copy.upToMs, 0, List.of(), copy.slots, copy.last, ""));
    }

    public void write(SwitchRecord begun) throws IOException {
        writeRow(SWITCH, new Row(begun.epoch, "", 0, 0, List.of(), begun.point, "", ""));
    }

    public void revokeDecision() throws IOException {
        // no plan has this number
        write(new TakeOverDecision(0, List.of()));
    }

    public void deleteAll() throws IOException {
        run("DEL", List.of());
    }

    /** Writes the state of a copy if it has changed, at most once per second. A store does this for one link only. */
    void update(String link, long copyNumber, long nowNanos, Supplier<LinkState> current) throws IOException {
        if (updated == null || updated.copyNumber() != copyNumber || nowNanos - updatedNanos > UPDATE_NANOS) {
            LinkState state = current.get();
            if (!state.equals(updated)) {
                write(link, state);
                updated = state;
                updatedNanos = nowNanos;
            }
        }
    }

    /** Ignores the row of another plan or epoch. */
    private @Nullable Row readRow(String name, long term) throws IOException {
        Row row = readRow(name);
        return row != null && row.term == term ? row : null;
    }

    private @Nullable Row readRow(String name) throws IOException {
        List<Frame> values = run("HMGET", FIELDS.stream().map(name::concat).toList()).items();
        // 0.2.0 does not write the last field
        if (values.stream().limit(FIELDS.size() - 1L).anyMatch(Frame.Null.class::isInstance)) {
            return null;
        }
        return new Row(
                Long.parseLong(values.get(0).text()), values.get(1).text(), Long.parseLong(values.get(2).text()),
                Integer.parseInt(values.get(3).text()), Server.parse(values.get(4).text()), values.get(5).text(), values.get(6).text(),
                values.get(7) instanceof Frame.Null ? "" : values.get(7).text());
    }

    private void writeRow(String name, Row row) throws IOException {
        List<String> values = List.of(Long.toString(row.term), row.id, Long.toString(row.offset), Integer.toString(row.database),
                Server.text(row.servers), row.slots, row.last, row.lineage);
        run("HSET", IntStream.range(0, FIELDS.size()).boxed().flatMap(i -> Stream.of(name + FIELDS.get(i), values.get(i))).toList());
    }

    /** Runs a command on the key. */
    private Frame run(String name, List<String> arguments) throws IOException {
        byte[][] command = Stream.concat(Stream.of(bytes(name), key), arguments.stream().map(Latin1::bytes)).toArray(byte[][]::new);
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
