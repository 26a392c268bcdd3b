package io.granary.node.cluster;

import io.granary.node.aof.AofFigures;
import io.granary.node.aof.AppendOnlyFile;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import io.granary.node.replication.replicas.ReplicaLink;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.snapshot.DiskSpace;
import io.granary.node.snapshot.Persistence;
import io.granary.node.snapshot.PersistenceFigures;
import io.granary.node.snapshot.SaveState;
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.BooleanSupplier;

/** Reports the problems with a node's files: it is loading them, lacks space, cannot write, or has a stalled disk ({@link DiskWatch}). */
public final class FileProblems implements ProblemSource {

    private final NodeCondition condition;
    private final Clock clock;
    private final Persistence persistence;
    private final AppendOnlyFile appendOnlyFile;
    private final Cluster cluster;
    private final Replicas replicas;
    private final BooleanSupplier refusesAllReads;

    public FileProblems(
            NodeCondition condition, Clock clock, Persistence persistence, AppendOnlyFile appendOnlyFile, Cluster cluster,
            Replicas replicas, BooleanSupplier refusesAllReads) {
        this.condition = condition;
        this.clock = clock;
        this.persistence = persistence;
        this.appendOnlyFile = appendOnlyFile;
        this.cluster = cluster;
        this.replicas = replicas;
        this.refusesAllReads = refusesAllReads;
    }

    @Override
    public void report(ProblemReport report) {
        if (condition.loading()) {
            report.addForOwnSlots(Problem.of(ProblemCode.LOADING, Effect.NO_SERVICE, "is loading its data" + progress()));
        }
        SaveState saves = persistence.saves().state();
        if (saves.failing()) {
            failed(report, ProblemCode.SAVE_FAILED, condition.restrictions().isActive(Restriction.SAVE_FAILED),
                    "could not save its data (" + saves.failure() + ")");
        }
        AofFigures aof = appendOnlyFile.figures();
        if (!aof.writeFailure().isEmpty()) {
            unwritten(report, "cannot write its append-only file (" + aof.writeFailure() + ")");
        } else if (aof.enabled() && aof.lastRewriteFailed()) {
            failed(report, ProblemCode.REWRITE_FAILED, false, "could not rewrite its append-only file");
        } else if (appendOnlyFile.waitsForSpace()) {
            report.ifLasting().addForOwnSlots(Problem.of(ProblemCode.DISK_SCARCE, Effect.NO_WRITES,
                    "delays writes until it has rewritten its append-only file, because the rewrite needs the remaining disk space"));
        } else if (!saves.failing()) {
            scarce(report);
        }
        stalled(report, appendOnlyFile.diskWaitMs(), cluster.diskWaitMs());
    }

    private void scarce(ProblemReport report) {
        DiskSpace space = persistence.budget().latest();
        if (space != null && space.isScarce()) {
            report.ifLasting().add(Problem.of(ProblemCode.DISK_SCARCE, Effect.NONE, "is low on disk space: "
                    + HumanBytes.of(space.freeBytes()) + " are free, and the next " + (appendOnlyFile.enabled() ? "AOF rewrite" : "save")
                    + " needs about " + HumanBytes.of(space.snapshotBytes()))
                    .fact("free-bytes", space.freeBytes()).fact("needed-bytes", space.snapshotBytes()));
        }
    }

    private void stalled(ProblemReport report, long dataMs, long nodesFileMs) {
        if (dataMs >= DiskWatch.STALLED_MS) {
            report.addForOwnSlots(Problem.of(ProblemCode.DISK_STALLED, Effect.NO_WRITES,
                    "delays writes, because its disk has not finished a write or an fsync for " + dataMs / 1000 + " s"
                            + objections(dataMs)));
        } else if (nodesFileMs >= DiskWatch.STALLED_MS) {
            report.add(Problem.of(ProblemCode.DISK_STALLED, Effect.AT_RISK,
                    "takes no part in elections, because its disk has not saved its nodes file for " + nodesFileMs / 1000 + " s"
                            + objections(nodesFileMs)));
        }
    }

    /** Why this node does not fail over to its replicas by itself. */
    private String objections(long waitMs) {
        StringJoiner text = new StringJoiner(", ", " (", ")").setEmptyValue("");
        for (ReplicaLink link : replicas.links()) {
            Objection objection = replicas.objection(link, waitMs);
            if (objection != Objection.NONE) {
                text.add("its replica " + link.name() + " " + objection.clause());
            }
        }
        return text.toString();
    }

    private String progress() {
        PersistenceFigures now = PersistenceFigures.of(persistence, clock.unixMs());
        return now.bytesToLoad() == 0 ? ""
                : String.format(Locale.ROOT, " (%.0f %%, about %d s left)", now.loadedPercent(), now.loadSecondsLeft());
    }

    private void unwritten(ProblemReport report, String cause) {
        if (!condition.replica() && refusesAllReads.getAsBoolean()) {
            report.addForOwnSlots(Problem.of(ProblemCode.AOF_FAILED, Effect.NO_SERVICE, "refuses writes and reads, because it " + cause));
        } else {
            failed(report, ProblemCode.AOF_FAILED, true, cause);
        }
    }

    private void failed(ProblemReport report, ProblemCode code, boolean refusesWrites, String cause) {
        report.addForOwnSlots(refusesWrites && !condition.replica()
                ? Problem.of(code, Effect.NO_WRITES, "refuses writes, because it " + cause)
                : Problem.of(code, Effect.AT_RISK, cause));
    }
}
