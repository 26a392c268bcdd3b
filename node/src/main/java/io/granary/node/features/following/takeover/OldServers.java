package io.granary.node.features.following.takeover;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.link.UpstreamKind;
import io.granary.node.features.following.link.UpstreamServers.Server;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The upstream of a migration into the cluster, from which the cluster takes over once. */
public final class OldServers implements UpstreamKind, AutoCloseable {

    private final LinkServices services;
    private final UndoCheck undoCheck;
    private final TakeOverRecovery recovery;
    private final TakeOver takeOver;
    private volatile boolean closed;

    public OldServers(LinkServices services, PlanChanges plans) {
        this.services = services;
        undoCheck = new UndoCheck(services);
        Decision decision = new Decision(services, undoCheck, plans::end, () -> closed);
        recovery = new TakeOverRecovery(services, decision, undoCheck, () -> closed);
        takeOver = new TakeOver(services, decision, recovery, undoCheck, () -> closed);
    }

    @Override
    public Queries queries(FollowPlan plan) {
        return new OldServerQueries(plan, services);
    }

    @Override
    public String adviceIfHeld() {
        return "The cluster keeps its keys. 'granary following --stop' lets it accept writes, and "
                + "'granary following --copy-again' replaces its keys with those of the source";
    }

    @Override
    public @Nullable String reasonToWait(FollowPlan plan) throws IOException {
        return recovery.reasonToWait(plan);
    }

    @Override
    public void tick(FollowPlan plan, Collection<Link> links) {
        recovery.poll(plan, links.stream().map(Link::servers).toList());
    }

    /** What a take-over from the primary of a plan would find, as a JSON document. */
    public String check(FollowPlan intended) throws IOException {
        try (ShardWrites upstream = new ShardWrites(new Server(intended.host(), intended.port()), intended, services)) {
            Json found = new Json();
            try {
                upstream.examine(List.of(), List.of());
            } catch (IOException failure) {
                found.put("problem", failure.getMessage());
            }
            return found.putTexts("gaps", upstream.gaps()).putTexts("warnings", upstream.warnings()).toString();
        }
    }

    /** Lets the cluster take over from the upstream. Returns a JSON document. Waits for some seconds at most. */
    public String takeOver(Runner runner, boolean writersStopped) throws IOException {
        FollowPlan latest = services.following().inForce();
        List<Link> all = List.copyOf(runner.links());
        if (latest == null || all.isEmpty() || !runner.isSettled()) {
            throw new IOException("this node does not follow all primaries of the source at this moment");
        }
        return takeOver.run(latest, all, writersStopped);
    }

    /** Why the upstream still refuses writes after a take-over that has failed, or null. */
    public @Nullable String undoProblem() {
        return undoCheck.problem(services.following().plan());
    }

    @Override
    public void close() {
        closed = true;
    }
}
