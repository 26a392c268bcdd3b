package io.granary.tools.following;

import io.granary.slots.keyspace.ValueType;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.loader.FunctionCopy;
import io.granary.tools.loader.IndexCopy;
import io.granary.tools.loader.ServerSideState;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.SideStateCheck;
import io.granary.tools.loader.TargetDatabase;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks the side state of an upstream before the copy, and copies what the nodes do not. The replication stream lacks the compactions and
 * the defaults of modules, so the target computes them itself. It needs the same settings, and both keys of each rule in one slot.
 */
public final class UpstreamSideState {

    private final Upstream upstream;
    private final TargetNodes target;
    private final TargetDatabase database;
    private final List<String> leaveOut;
    private final Set<SideState> leftOut;

    /**
     * Creates a check that has not begun.
     *
     * @param standaloneServer as in {@link TargetDatabase}
     * @param leaveOut the names of types, commands and side state that the operator gives up
     */
    public UpstreamSideState(Upstream upstream, TargetNodes target, int standaloneServer, List<String> leaveOut) {
        this.upstream = upstream;
        this.target = target;
        this.leaveOut = leaveOut;
        database = new TargetDatabase(standaloneServer, 0);
        leftOut = SideState.among(leaveOut);
        if (leaveOut.stream().anyMatch(ValueType.TIME_SERIES.text()::equalsIgnoreCase)) {
            leftOut.add(SideState.RULES);
        }
    }

    /**
     * Fails if the keys would lose some of their side state.
     *
     * @param repeated whether the cluster has its libraries of functions from this upstream
     * @return the names that the nodes have to leave out. They copy BLESS, LIMIT and functions if they can copy all of them, whatever the
     *         operator has given up
     */
    public List<String> require(boolean repeated, Consumer<String> warning) throws IOException {
        SideStateCheck check = new SideStateCheck(target, leftOut, true);
        Set<SideState> copied = EnumSet.of(SideState.BLESS, SideState.LIMIT);
        for (UpstreamPrimary primary : upstream.primaries()) {
            ServerSideState server = new ServerSideState(primary.connection(), primary.info(), database.standaloneServer(), check);
            try {
                server.checkRules((_, _) -> { });
            } catch (ErrorReply _) {
                // the user may not read keys. The nodes check the rules in the snapshot, before they change a slot
            }
            server.checkSettings();
            copied.removeAll(server.checkAttributes());
        }
        if (!database.isSharded() && !bringsCatalog() && hasIndexes()) {
            check.found(SideState.INDEXES, "a standalone server takes no search indexes while it follows. Create them after the take-over");
        }
        compareLibraries(repeated && !leftOut.contains(SideState.FUNCTIONS), check).replaced().forEach(
                name -> check.warn("the old server replaces the library of functions " + name + ", which the last follow has left here"));
        if (!check.hasFound(SideState.FUNCTIONS)) {
            copied.add(SideState.FUNCTIONS);
        } else if (leftOut.contains(SideState.FUNCTIONS)) {
            if (target.survey().answering().stream().anyMatch(NodeReport::runsPreviousRelease)) {
                throw new IOException("nodes of release 0.7 cannot leave out functions, and would overwrite the libraries of the cluster; "
                        + "nothing was changed. Upgrade all nodes first, or delete these libraries");
            }
            check.warn("the cluster keeps its libraries of functions, and gets no later changes of those of the old server");
        }
        check.require(warning);
        return leaveOut.stream().filter(name -> copied.stream().map(SideState::text).noneMatch(name::equalsIgnoreCase)).toList();
    }

    private FunctionCopy compareLibraries(boolean replace, SideStateCheck check) throws IOException {
        FunctionCopy functions = new FunctionCopy(target, replace);
        for (UpstreamPrimary primary : upstream.primaries()) {
            functions.check(primary.connection(), primary.info(), check);
        }
        return functions;
    }

    /** Copies the libraries without a conflict if the nodes leave out all functions. Returns their names. */
    public List<String> copyLibraries(Consumer<String> warning) throws IOException {
        if (!leftOut.contains(SideState.FUNCTIONS)) {
            return List.of();
        }
        SideStateCheck loads = new SideStateCheck(target, leftOut);
        // require() has reported the conflicts
        List<String> copied = compareLibraries(false, new SideStateCheck(target, leftOut, true)).copy(loads);
        loads.require(warning);
        return copied;
    }

    /** Whether the definitions are keys of the upstream. */
    private boolean bringsCatalog() {
        return !upstream.isCluster() && !first().info().text("granary_version").isEmpty();
    }

    private UpstreamPrimary first() {
        return upstream.primaries().getFirst();
    }

    private boolean hasIndexes() throws IOException {
        try {
            return !first().connection().call("FT._LIST").items().isEmpty();
        } catch (ErrorReply _) {
            return false;   // the server has no search, or the nodes warn that the user may not ask
        }
    }

    /**
     * Gives the cluster the present definitions, and returns the names of the indexes.
     *
     * @param names those of aliases and dictionaries, because Redis does not list them
     */
    public List<String> copyIndexes(List<String> names, Consumer<String> warning) throws IOException {
        if (!database.isSharded() || !hasIndexes()) {
            return List.of();
        }
        SideStateCheck check = new SideStateCheck(target, leftOut);
        List<String> copied = new IndexCopy(first().connection(), target.connection(database), false, names, check).run(first().info());
        check.require(warning);
        return copied;
    }
}
