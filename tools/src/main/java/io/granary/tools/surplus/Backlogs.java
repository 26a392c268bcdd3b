package io.granary.tools.surplus;

import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.DiskFailure;
import io.granary.tools.backup.DiskOutput;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ReplicaProtocol;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Saves the replication logs of the primaries after their cuts, by partial syncs. Each slot gets a log, a gap, or both. */
final class Backlogs {

    private final Path folder;
    private final List<Cut> cuts;
    private final Access access;
    private final Consumer<Gap> gaps;
    private final List<SavedLog> saved = new ArrayList<>();

    private Backlogs(Path folder, List<Cut> cuts, Access access, Consumer<Gap> gaps) {
        this.folder = folder;
        this.cuts = cuts;
        this.access = access;
        this.gaps = gaps;
    }

    /** A primary that does not answer is a failure and no gap, because a later attempt may get its log. */
    static List<SavedLog> save(List<NodeReport> primaries, List<Cut> cuts, Path folder, Access access, Consumer<Gap> gaps)
            throws IOException {
        Backlogs backlogs = new Backlogs(folder, cuts, access, gaps);
        for (NodeReport primary : primaries) {
            try {
                if (!primary.slots().isEmpty()) {
                    backlogs.save(primary);
                }
            } catch (DiskFailure failure) {
                throw new IOException(folder + " cannot be written: " + Reason.of(failure.disk()), failure);
            } catch (IOException failure) {
                throw new IOException("the log of " + primary.address() + " was not saved: " + Reason.of(failure), failure);
            }
        }
        return backlogs.saved;
    }

    private void save(NodeReport primary) throws IOException {
        // The survey has shown that the node is closed. Only an offset that is read after that includes the last write.
        InfoText info;
        try (Connection connection = Connection.open(primary.address(), access)) {
            info = InfoText.parse(connection.text("INFO", "replication", "following"));
        }
        Cut cut = cuts.stream().filter(each -> each.slots().intersects(primary.slots())).max(Comparator
                .comparing((Cut each) -> endOf(each, info) >= 0)
                .thenComparingInt(each -> each.slots().and(primary.slots()).size())).orElse(null);
        SlotSet slots = cut == null ? SlotSet.EMPTY : cut.slots().and(primary.slots());
        if (!slots.equals(primary.slots())) {
            gaps.accept(Gap.unlisted(primary.slots().minus(slots),
                    "the other site has no position for them in the log of " + primary.address()
                    + ", as after a slot move, an incomplete copy or an interrupted switch"));
        }
        if (cut == null) {
            return;
        }
        long from = cut.offset();
        if (!cut.id().equals(info.text("master_replid"))) {
            gaps.accept(Gap.lost(primary.slots(),
                    "the shard of " + primary.address() + " has restarted or failed over, and may have lost its last writes then"));
            // the successor may have begun before the cut; its first change selects a database
            from = Math.min(from, endOf(cut, info));
        }
        if (!download(primary, info, new Cut(cut.id(), from, cut.database(), slots))) {
            gaps.accept(Gap.unlisted(slots, primary.address() + " no longer has the log since the take-over: "
                    + (cut.id().equals(info.text("master_replid"))
                            ? "repl-backlog-size is too small" : "a restart or a failover has lost it")));
        }
    }

    /** Up to which offset the log of a primary is that of a cut; -1 if the primary does not know that log. */
    private static long endOf(Cut cut, InfoText info) {
        if (cut.id().equals(info.text("master_replid"))) {
            return info.number("master_repl_offset");
        }
        return Stream.of(info.text("site_former_replids").split(",")).filter(former -> former.startsWith(cut.id() + "="))
                .mapToLong(former -> Long.parseLong(former.substring(cut.id().length() + 1)) - 1).findFirst().orElse(-1);
    }

    /** Returns false if the primary does not have the log. */
    private boolean download(NodeReport primary, InfoText info, Cut cut) throws IOException {
        String id = info.text("master_replid");
        long bytes = info.number("master_repl_offset") - cut.offset();
        // a request that must fail would begin a snapshot
        if (cut.offset() < 0 || bytes < 0
                || info.number("repl_backlog_active") != 1 || info.number("repl_backlog_first_byte_offset") > cut.offset() + 1) {
            return false;
        }
        try (Connection connection = Connection.open(primary.address(), access)) {
            String accepted = connection.ask("REPLCONF", "backup", "1");
            if (!accepted.startsWith("+OK")) {
                throw new IOException(accepted.substring(1));
            }
            Step answer = ReplicaProtocol.synchronize(connection, new Wish(cut.id(), cut.offset() + 1, false));
            if (!(answer instanceof Step.Continue continued)) {
                return false;
            }
            if (!id.equals(Objects.requireNonNullElse(continued.id(), cut.id()))) {
                throw new IOException("its shard has just restarted or failed over");
            }
            String name = primary.address().host() + "-" + primary.address().port() + "-" + id + ".resp";
            Path draft = folder.resolve(name + ".tmp");
            try (DiskOutput out = DiskOutput.to(draft)) {
                connection.copy(bytes, out);
                out.sync();
            }
            Files.move(draft, folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            saved.add(new SavedLog(name, bytes, primary.address().toString(), id, cut.database(), cut.slots()));
            return true;
        }
    }
}
