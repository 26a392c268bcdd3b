package io.granary.node.slotmigration;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ClientText;
import io.granary.node.client.FileShortage;
import io.granary.node.client.Suspension;
import io.granary.node.cluster.ClusterServices;
import io.granary.node.dispatch.DeferredReply;
import io.granary.node.dispatch.NodeCall;
import io.granary.persistence.codec.Codec;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER SYNCSLOTS: what the two nodes of a move tell each other, and what a primary tells its replicas.
 *
 * <pre>
 * SUPPORTS                                                      to the target: does it know these requests
 * CODEC                                                         to the target: the strongest codec that it accepts, or "no"
 * BEGIN SOURCE id NAME job [LEVEL n] [COMPRESSED] SLOTSRANGE a b ...
 *                                                               to the target: the data follows on this connection, and needs a
 *                                                               feature level; the reply is {@link #BEGUN}
 * EXPORT SOURCE id TARGET id NAME job SLOTSRANGE a b ...        to the source: begin this move
 * BYTES stored uncompressed, KEYS slot n, RECORDS slot unit records, SYNC n, END job
 *                                                               in that stream, see {@link Import}
 * COMMIT SOURCE id SOURCEEPOCH s NAME job EPOCH e SLOTSRANGE a b ...
 *                                                               to the primary of the target's shard: the slots are granted
 * STATUS NAME job                                               to the source: UNKNOWN, RUNNING or GRANTED; to the target: FAILED reason
 * IMPORT NAME job SLOTSRANGE a b ..., IMPORTED NAME job         to replicas of the target, in the history
 * </pre>
 *
 * The names are Valkey's where it has them; what is said is not, and the two do not mix. What primaries of Valkey 9 and Redis
 * 8.4 tell their replicas of slots that they import is understood, too:
 *
 * <pre>
 * ESTABLISH SOURCE id NAME job SLOTSRANGE a b ..., FINISH STATE s NAME job [MESSAGE m]       Valkey
 * CONF ASM-TASK job:source:target:operation:state:a-b c-d ...                                Redis; nothing when it is over
 * </pre>
 */
final class SyncSlots {

    /** The reply to BEGIN. The lowest feature level of the target and its replicas follows. */
    static final String BEGUN = "OK LEVEL ";

    private static final CommandException CANCELLED = Errors.err("The migration was cancelled");

    private final ClusterServices cluster;
    private final SlotMigrations migrations;

    SyncSlots(ClusterServices cluster, SlotMigrations migrations) {
        this.cluster = cluster;
        this.migrations = migrations;
    }

    void run(NodeCall call) {
        Request request = call.request();
        if (request.is(2, "SUPPORTS")) {
            call.reply().ok();
        } else if (request.is(2, "CODEC")) {
            Codec codec = migrations.settings().codec();
            call.reply().status(codec == null ? "no" : codec.word());
        } else if (request.is(2, "BEGIN")) {
            begin(call, Words.of(request));
        } else if (request.is(2, "EXPORT")) {
            export(call, Words.of(request));
        } else if (request.is(2, "COMMIT")) {
            commit(call, Words.of(request));
        } else if (request.is(2, "STATUS")) {
            call.reply().status(migrations.status(Words.of(request).name()));
        } else if (call.caller().trusted() && follow(request)) {
            call.reply().ok();
        } else {
            throw Errors.err("CLUSTER SYNCSLOTS " + request.toText(2) + " is not supported");
        }
    }

    /** Reads which slots this node's primary imports. Returns false if the request is about something else. */
    private boolean follow(Request request) {
        ImportedSlots imported = migrations.imported();
        if (request.is(2, "IMPORT") || request.is(2, "ESTABLISH")) {
            Words words = Words.of(request);
            imported.track(words.name(), words.requireSlots());
        } else if (request.is(2, "IMPORTED") || request.is(2, "FINISH")) {
            imported.untrack(Words.of(request).name());
        } else if (request.is(2, "CONF")) {
            for (int i = 3; i + 1 < request.count(); i += 2) {
                // the other options, such as SLOT-INFO, are hints
                if (request.is(i, "ASM-TASK")) {
                    follow(RedisTask.of(request.toText(i + 1)));
                }
            }
        } else {
            return false;
        }
        return true;
    }

    private void follow(@Nullable RedisTask task) {
        ImportedSlots imported = migrations.imported();
        if (task == null) {
            imported.untrackAll();
        } else if (task.imports()) {
            imported.track(task.name(), task.slots());
        } else {
            imported.untrack(task.name());
        }
    }

    /** The target asks for slots of this node. */
    private void export(NodeCall call, Words words) {
        ClusterView view = cluster.view();
        MigrationCommands.requirePrimary(view);
        NodeView target = words.target() == null ? null : view.node(new NodeId(words.target()));
        if (target == null || !target.isPrimary() || target == view.myself()) {
            throw Errors.err("Destination node " + words.target() + " is not a master");
        }
        MigrationJob.Plan plan = words.plan(target.id());
        if (!plan.source().equals(view.myself().id()) || !migrations.steps().owns(plan.slots())) {
            throw Errors.err("This node is not the owner of the slots");
        }
        if (migrations.jobs().taken(MigrationJob.Operation.EXPORT, plan.slots()) >= 0) {
            throw Errors.err("Another ASM task is already in progress");
        }
        FileShortage.refuseMove(call.session().registry(), plan.slots());
        migrations.begin(plan, null, "CLUSTER MIGRATION", ClientText.of(call.session(), call.nowMs()));
        call.reply().ok();
    }

    private void begin(NodeCall call, Words words) {
        MigrationCommands.requirePrimary(cluster.view());
        if (migrations.requested().isOver(words.name())) {
            throw CANCELLED;
        }
        if (call.inTransaction()) {
            throw Errors.err("Command not allowed inside a transaction");
        }
        MigrationJob.Plan plan = words.plan(migrations.steps().myself());
        NodeView source = cluster.view().node(plan.source());
        if (source == null) {
            throw Errors.err("Target node does not know the source node");
        }
        if (source == cluster.view().myself()) {
            throw Errors.err("Source node is target node itself");
        }
        if (words.level() > migrations.level()) {
            throw Errors.err("The target or one of its replicas is too old for the keys of the standalone server");
        }
        Beginning beginning = new Beginning(call.session(), words.compressed());
        BlockedClient client = call.session().suspension().block(0, beginning);
        migrations.workers().run(() -> beginning.prepare(client, plan));
    }

    /**
     * A blocked client whose connection becomes the stream of the migration when this node is ready. If the client is gone by then, the
     * migration finds no connection, and ends.
     */
    private final class Beginning implements BlockedCommand {

        private final ClientSession session;
        private final boolean compressed;

        Beginning(ClientSession session, boolean compressed) {
            this.session = session;
            this.compressed = compressed;
        }

        private void prepare(BlockedClient client, MigrationJob.Plan plan) {
            // The new owner may send slots back at once. If this wait ends in vain, the source has time left to read the refusal.
            migrations.steps().awaitEarlierGrant(plan.slots(), migrations.settings().patienceMs() / 2);
            if (!migrations.steps().awaitOwner(plan.slots(), plan.source())) {
                client.answer(reply -> reply.error("ERR Target node does not agree about current slot ownership"));
                return;
            }
            Import added = migrations.addSoon(plan);
            if (added == null) {
                client.answer(reply -> reply.error(migrations.requested().isOver(plan.name()) ? CANCELLED.text()
                        : "ERR Slot is already being imported on the target by a different migration"));
                return;
            }
            String error = added.prepare();
            if (error != null) {
                client.answer(reply -> reply.error(error));
                return;
            }
            if (!client.claim()) {
                added.fail(Import.CONNECTION_LOST);
                return;
            }
            client.reply(Suspension.NO_WRITE, reply -> {
                if (added.receive(session, compressed)) {
                    reply.status(BEGUN + migrations.level());
                } else {
                    reply.error("ERR " + added.failure());
                }
            }, added::requireConnection);
        }

        @Override
        public void timedOut(ReplyWriter reply) {
            reply.error(UNBLOCKED);
        }

        @Override
        public boolean endsWithInput() {
            return true;
        }
    }

    private void commit(NodeCall call, Words words) {
        MigrationJob.Plan plan = words.plan(migrations.steps().myself());
        OperatorRequest.ClaimSlots granted = new OperatorRequest.ClaimSlots(
                plan.name(), plan.slots(), plan.source(), words.sourceEpoch(), words.epoch());
        DeferredReply.answer(call, migrations.handOvers()::run, () -> migrations.claim(granted));
    }

    /** The options after a subcommand, in any order. */
    private record Words(
            @Nullable String source, @Nullable String target, long sourceEpoch, String name, long epoch, long level,
            boolean compressed, @Nullable SlotSet slots) {

        static Words of(Request request) {
            String source = null;
            String target = null;
            long sourceEpoch = -1;
            String name = null;
            long epoch = -1;
            long level = 0;
            boolean compressed = false;
            SlotSet slots = null;
            for (int i = 3; i < request.count(); i++) {
                if (i + 1 == request.count()) {
                    throw Errors.SYNTAX;
                } else if (request.is(i, "SOURCE")) {
                    source = id(request, ++i);
                } else if (request.is(i, "TARGET")) {
                    target = id(request, ++i);
                } else if (request.is(i, "SOURCEEPOCH")) {
                    sourceEpoch = Arguments.integer(request, ++i);
                } else if (request.is(i, "NAME")) {
                    name = id(request, ++i);
                } else if (request.is(i, "STATE") || request.is(i, "MESSAGE")) {
                    i++;
                } else if (request.is(i, "EPOCH")) {
                    epoch = Arguments.integer(request, ++i);
                } else if (request.is(i, "LEVEL")) {
                    level = Arguments.integer(request, ++i);
                } else if (request.is(i, "COMPRESSED")) {
                    compressed = true;
                } else if (request.is(i, "SLOTSRANGE")) {
                    List<SlotRange> ranges = MigrateSlots.ranges(request, i + 1);
                    slots = SlotSet.of(ranges);
                    i += 2 * ranges.size();
                } else {
                    throw Errors.SYNTAX;
                }
            }
            return new Words(source, target, sourceEpoch, require(name), epoch, level, compressed, slots);
        }

        private static String id(Request request, int argument) {
            String id = request.toText(argument);
            if (!NodeId.isValid(id)) {
                throw Errors.SYNTAX;
            }
            return id;
        }

        private static String require(@Nullable String word) {
            if (word == null) {
                throw Errors.SYNTAX;
            }
            return word;
        }

        SlotSet requireSlots() {
            if (slots == null) {
                throw Errors.SYNTAX;
            }
            return slots;
        }

        MigrationJob.Plan plan(NodeId target) {
            return new MigrationJob.Plan(name, requireSlots(), new NodeId(require(source)), target);
        }
    }
}
