package io.granary.node.aof;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.replication.replicas.Acknowledgements;
import io.granary.node.replication.replicas.ReplicaCommands;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import java.util.List;
import java.util.function.BooleanSupplier;

/** BGREWRITEAOF and WAITAOF. */
public final class AofCommands {

    private static final CommandException DISABLED =
            Errors.err("WAITAOF cannot be used when numlocal is set but appendonly is disabled.");

    private final AppendOnlyFile file;
    private final Acknowledgements replicas;
    private final BooleanSupplier isReplica;

    /** @param replicas the acknowledgements of replicas, with the offsets that they have on disk */
    public AofCommands(AppendOnlyFile file, Acknowledgements replicas, BooleanSupplier isReplica) {
        this.file = file;
        this.replicas = replicas;
        this.isReplica = isReplica;
        // the file may be on again, and then clients may have begun to wait for it
        file.onDisabled(() -> replicas.refuseGoals(
                goal -> goal instanceof OnDisk onDisk && onDisk.wantedHere > 0 && !file.enabled(), DISABLED.text()));
    }

    public List<Command<NodeCall>> table() {
        return List.of(
                Command.of("BGREWRITEAOF", "", this::rewrite).group(Group.SERVER)
                        .doc("1.0.0", "O(1)", "Asynchronously rewrites the append-only file to disk.")
                        .flags(NO_ASYNC_LOADING, ADMIN, NOSCRIPT),
                Command.of("WAITAOF", "numlocal:integer numreplicas:integer timeout:integer", this::await)
                        .group(Group.GENERIC)
                        .reach(Reach.REQUEST)
                        .doc("7.2.0", "O(1)", "Blocks until all of the preceding write commands sent by the connection are"
                                + " written to the append-only file of the master and/or replicas.")
                        .flags(BLOCKING)
                        .categories(AclCategory.CONNECTION)
                        .tips("request_policy:all_shards", "response_policy:agg_min"));
    }

    private void rewrite(NodeCall call) {
        call.caller().profile().requireOwnAddress();
        if (file.rewriting()) {
            throw Errors.err("Background append only file rewriting already in progress");
        }
        boolean atOnce = file.requestRewrite() && !call.inTransaction();
        call.reply().status("Background append only file rewriting " + (atOnce ? "started" : "scheduled"));
    }

    /** The condition of WAITAOF: the client's last write is on the disks of this node and of enough replicas. */
    private final class OnDisk implements Acknowledgements.Goal {

        private final long offset;
        private final long wantedHere;
        private final long wantedReplicas;

        OnDisk(long offset, long wantedHere, long wantedReplicas) {
            this.offset = offset;
            this.wantedHere = wantedHere;
            this.wantedReplicas = wantedReplicas;
        }

        private int here() {
            return file.isOnDisk(offset) ? 1 : 0;
        }

        @Override
        public boolean reached() {
            return here() >= wantedHere && replicas.reachedOnDisk(offset) >= wantedReplicas;
        }

        @Override
        public long offset() {
            return offset;
        }

        @Override
        public Object terms() {
            return List.of(wantedHere, wantedReplicas);
        }

        @Override
        public void answer(ReplyWriter reply) {
            reply.array(2);
            reply.integer(here());
            reply.integer(replicas.reachedOnDisk(offset));
        }

        @Override
        public byte[] request(long timeoutMs) {
            return RequestEncoder.encode(
                    "WAITAOF", Long.toString(wantedHere), Long.toString(wantedReplicas), Long.toString(timeoutMs));
        }
    }

    private void await(NodeCall call) {
        long here = call.integerArg(1);
        if (here < 0 || here > 1) {
            throw Errors.err("value is out of range, value must between 0 and 1");
        }
        long wanted = call.integerArg(2);
        if (wanted < 0) {
            throw Errors.err("value is out of range, must be positive");
        }
        long timeoutMs = ReplicaCommands.timeoutMs(call, 3);
        if (isReplica.getAsBoolean()) {
            throw Errors.err("WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just"
                    + " local and are not propagated.");
        }
        if (here > 0 && !file.enabled()) {
            throw DISABLED;
        }
        OnDisk goal = new OnDisk(call.session().profile().lastWriteOffset(), here, wanted);
        if (goal.reached() || call.inTransaction()) {
            goal.answer(call.reply());
        } else {
            replicas.await(call.session(), goal, timeoutMs);
        }
    }
}
