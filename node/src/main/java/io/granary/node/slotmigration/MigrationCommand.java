package io.granary.node.slotmigration;

import static io.granary.node.client.ReplyFields.field;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.ClusterServices;
import io.granary.node.cluster.ClusterSlotsCommands;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** CLUSTER MIGRATION of Redis 8.4: an operator asks the target for slots, and not the source as with CLUSTER MIGRATESLOTS. */
final class MigrationCommand {

    private static final CommandException UNKNOWN_ARGUMENT = Errors.err("unknown argument");
    private static final String NAME = "cluster|migration";

    private final ClusterServices cluster;
    private final SlotMigrations migrations;

    MigrationCommand(ClusterServices cluster, SlotMigrations migrations) {
        this.cluster = cluster;
        this.migrations = migrations;
    }

    void run(NodeCall call) {
        if (call.is(2, "IMPORT")) {
            importSlots(call);
        } else if (call.is(2, "CANCEL")) {
            call.reply().integer(migrations.cancelTasks(task(call)));
        } else if (call.is(2, "STATUS")) {
            status(call);
        } else {
            throw UNKNOWN_ARGUMENT;
        }
    }

    /** The name behind ID, or null for ALL. */
    private static @Nullable String task(NodeCall call) {
        boolean named = call.is(3, "ID");
        if (!named && !call.is(3, "ALL")) {
            throw call.argc() > 5 ? Errors.wrongArity(NAME) : UNKNOWN_ARGUMENT;
        }
        if (call.argc() != (named ? 5 : 4)) {
            throw Errors.wrongArity(NAME);
        }
        return named ? call.request().toText(4) : null;
    }

    // ---- IMPORT

    private void importSlots(NodeCall call) {
        List<SlotRange> ranges = ranges(call.request());
        NodeView source = source(ranges);
        String name = migrations.isBusy() ? null : migrations.requested().begin(SlotSet.of(ranges), source.id());
        if (name == null) {
            throw Errors.err("another ASM task is already in progress");
        }
        call.reply().bulk(name);
    }

    private static List<SlotRange> ranges(Request request) {
        if (request.count() % 2 == 0) {
            throw Errors.wrongArity(NAME);
        }
        List<SlotRange> ranges = new ArrayList<>();
        BitSet seen = new BitSet(Slot.COUNT);
        for (int i = 3; i < request.count(); i += 2) {
            int first = ClusterSlotsCommands.slot(request, i);
            int last = ClusterSlotsCommands.slot(request, i + 1);
            if (first > last) {
                throw Errors.err("start slot number " + first + " is greater than end slot number " + last);
            }
            int twice = seen.nextSetBit(first);
            if (twice >= 0 && twice <= last) {
                throw Errors.err("Slot " + twice + " specified multiple times");
            }
            seen.set(first, last + 1);
            ranges.add(new SlotRange(first, last));
        }
        return ranges;
    }

    /** The owner of the slots. Checks the state of this node in the order of Redis. */
    private NodeView source(List<SlotRange> ranges) {
        ClusterView view = cluster.view();
        if (!view.myself().isPrimary()) {
            throw Errors.err("slot migration not allowed on replica.");
        }
        if (!view.importing().isEmpty() || !view.migrating().isEmpty()) {
            throw Errors.err("all slot states must be STABLE to start a slot migration task.");
        }
        NodeView source = null;
        for (SlotRange range : ranges) {
            if (migrations.jobs().taken(MigrationJob.Operation.IMPORT, SlotSet.range(range.first(), range.last())) >= 0) {
                throw Errors.err("overlapping import exists for slot range: " + range.first() + "-" + range.last());
            }
            for (int slot = range.first(); slot <= range.last(); slot++) {
                NodeView owner = view.owner(slot);
                if (owner == null) {
                    throw Errors.err("slot has no owner: " + slot);
                }
                if (source != null && source != owner) {
                    throw Errors.err("slots belong to different source nodes");
                }
                source = owner;
            }
        }
        if (source == null || source == view.myself()) {
            throw Errors.err("this node is already the owner of the slot range");
        }
        return source;
    }

    // ---- STATUS

    private void status(NodeCall call) {
        String name = task(call);
        List<MigrationJob> tasks = migrations.requested().all();
        tasks.removeIf(job -> name != null && !name.equals(job.name()));
        call.reply().array(tasks.size());
        tasks.forEach(job -> reply(call.reply(), job));
    }

    private static void reply(ReplyWriter reply, MigrationJob job) {
        reply.map(12);
        field(reply, "id", job.name());
        field(reply, "slots", job.ranges());
        field(reply, "source", job.plan().source().hex());
        field(reply, "dest", job.plan().target().hex());
        field(reply, "operation", job.operation() == MigrationJob.Operation.IMPORT ? "import" : "migrate");
        field(reply, "state", state(job.state()));
        field(reply, "last_error", job.message());
        field(reply, "retries", 0);
        field(reply, "create_time", job.createdMs());
        field(reply, "start_time", job.createdMs());
        field(reply, "end_time", job.state().isFinal() ? job.updatedMs() : 0);
        field(reply, "write_pause_ms", TimeUnit.NANOSECONDS.toMillis(job.pausedNanos()));
    }

    /** The state of Redis 8.4 that comes closest. */
    private static String state(JobState state) {
        return switch (state) {
            case CONNECTING -> "connecting";
            case READING_ESTABLISH_RESPONSE -> "wait-rdbchannel";
            case WAITING_TO_SNAPSHOT -> "wait-bgsave-start";
            case SNAPSHOTTING -> "send-bulk-and-stream";
            case REPLICATING -> "send-stream";
            case WAITING_TO_PAUSE -> "handoff-prep";
            case FAILOVER_PAUSED -> "handoff";
            case WAITING_FOR_ACK -> "syncslots-reply";
            case RECEIVING_SNAPSHOT -> "accumulate-buffer";
            case WAITING_FOR_PAUSED -> "streaming-buffer";
            case FAILOVER_REQUESTED -> "wait-stream-eof";
            case FAILOVER_GRANTED -> "takeover";
            case SUCCESS -> "completed";
            case CANCELLED -> "canceled";
            case CLEANING_UP, FAILED -> "failed";
        };
    }
}
