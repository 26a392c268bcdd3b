package io.granary.node.slotmigration;

import static io.granary.node.client.ReplyFields.field;
import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.client.ClientText;
import io.granary.node.client.FileShortage;
import io.granary.node.cluster.ClusterServices;
import io.granary.node.dispatch.DeferredReply;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The commands by which operators move slots, as in Valkey 9. */
final class MigrationCommands {

    private final ClusterServices cluster;
    private final SlotMigrations migrations;
    private final SyncSlots syncSlots;

    MigrationCommands(ClusterServices cluster, SlotMigrations migrations) {
        this.cluster = cluster;
        this.migrations = migrations;
        syncSlots = new SyncSlots(cluster, migrations);
    }

    List<Command<NodeCall>> table() {
        return Command.family(
                Group.CLUSTER,
                Command.of("CLUSTER MIGRATESLOTS",
                                "<SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id [AUTH username password]> ...",
                                inCluster(this::migrateSlots))
                        .arity(-4)
                        .doc("Valkey 9.0.0", "O(N) where N is the total number of the slots between all start slot and end slot"
                                + " arguments.", "Moves slots of this node to other nodes, with all their data.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER GETSLOTMIGRATIONS", "", inCluster(this::getSlotMigrations))
                        .doc("Valkey 9.0.0", "O(N), N jobs that are under way or remembered.",
                                "Tells of the moves of slots from and to this node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER CANCELSLOTMIGRATIONS", "", inCluster(this::cancelSlotMigrations))
                        .doc("Valkey 9.0.0", "O(N), N jobs that are given up.", "Gives up all moves of slots from this node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER MIGRATION",
                                "<IMPORT start-slot end-slot [start-slot end-slot ...] | CANCEL <ID task-id | ALL> | STATUS <ID"
                                        + " task-id | ALL>>",
                                inCluster(new MigrationCommand(cluster, migrations)::run))
                        .arity(-4)
                        .doc("8.4.0", "O(N) where N is the total number of the slots between the start slot and end slot"
                                + " arguments.", "Start, monitor and cancel slot migration.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER SYNCSLOTS", "subcommand:string [argument:string ...]", inCluster(syncSlots::run))
                        .doc("Valkey 9.0.0", "Depends on the subcommand.", "What two nodes tell each other when slots move.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING));
    }

    private Body<NodeCall> inCluster(Body<NodeCall> body) {
        return call -> {
            if (!cluster.enabled() || call.caller().standalone()) {
                throw ClusterServices.DISABLED;
            }
            body.run(call);
        };
    }

    private void migrateSlots(NodeCall call) {
        requirePrimary(cluster.view());
        List<MigrateSlots.Group> groups = new MigrateSlots(call.request(), cluster.view(), migrations.jobs()).groups();
        groups.forEach(group -> FileShortage.refuseMove(call.session().registry(), group.slots()));
        String client = ClientText.of(call.session());
        DeferredReply.answer(call, migrations.workers()::run, () -> {
            String error = migrations.unsupported(groups);
            if (error == null) {
                migrations.begin(groups, client);
            }
            return error;
        });
    }

    /** Refuses a slot migration if this node is not a primary, or if an operator is moving slots with CLUSTER SETSLOT. */
    static void requirePrimary(ClusterView view) {
        if (!view.myself().is(NodeFlag.PRIMARY)) {
            throw Errors.err("Slot migration can only be used on primary nodes.");
        }
        if (!view.importing().isEmpty()) {
            throw Errors.err("Slots are being manually imported");
        }
        if (!view.migrating().isEmpty()) {
            throw Errors.err("Slots are being manually migrated");
        }
    }

    private void cancelSlotMigrations(NodeCall call) {
        if (!migrations.cancel()) {
            throw Errors.err("No migrations ongoing");
        }
        call.reply().ok();
    }

    private void getSlotMigrations(NodeCall call) {
        List<MigrationJob> jobs = migrations.jobs().all();
        call.reply().array(jobs.size());
        jobs.forEach(job -> reply(call.reply(), job));
    }

    private static void reply(ReplyWriter reply, MigrationJob job) {
        boolean export = job.operation() == MigrationJob.Operation.EXPORT;
        reply.map(export ? 15 : 11);
        field(reply, "name", job.name());
        field(reply, "operation", job.operation().name());
        field(reply, "slot_ranges", job.ranges());
        field(reply, "target_node", job.plan().target().hex());
        field(reply, "source_node", job.plan().source().hex());
        field(reply, "create_time", job.createdMs() / 1000);
        field(reply, "last_update_time", job.updatedMs() / 1000);
        field(reply, "last_ack_time", job.heardMs() / 1000);
        field(reply, "state", job.state().text());
        field(reply, "message", job.message());
        field(reply, "cow_size", job.copiedBytes());
        if (export) {
            field(reply, "remaining_repl_size", job.waitingBytes());
            // fields that Valkey does not have
            field(reply, "slots_copied", job.slotsCopied());
            field(reply, "keys_copied", job.keysCopied());
            field(reply, "write_pause_usec", TimeUnit.NANOSECONDS.toMicros(job.pausedNanos()));
        }
    }
}
