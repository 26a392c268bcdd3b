package io.granary.node;

import io.granary.node.aof.AppendOnlyFile;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.Dispatchers;
import io.granary.node.network.EventLoops;
import io.granary.node.network.FileClient;
import io.granary.node.problem.ProblemSource;
import io.granary.node.process.StartFailure;
import io.granary.node.replay.StreamFollower;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.ReplacedFiles;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.slots.keyspace.Compression;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The files in which a node finds its data when it starts: the append-only file or the RDB file, whichever is newer. */
final class NodeFiles {

    private final Parts node;
    private final AppendOnlyFile appendOnlyFile;
    private final Loading rdb;
    private final Dispatchers dispatchers;
    private final EventLoops loops;
    private final ReplacedFiles replaced;
    private boolean chosen;

    NodeFiles(Parts node, Dispatchers dispatchers, EventLoops loops) {
        this.node = node;
        this.appendOnlyFile = node.copies().appendOnlyFile();
        this.rdb = node.copies().persistence().loading();
        this.dispatchers = dispatchers;
        this.loops = loops;
        replaced = new ReplacedFiles(node.base().surroundings().disk(), node.base().clock(), node.base().log(), node.peers()::view);
    }

    ProblemSource problems() {
        return replaced;
    }

    /** Locks the files against other servers, and decides which of them {@link #load} reads. Further calls have no effect. */
    void choose() throws StartFailure {
        if (!chosen) {
            node.copies().persistence().saves().lockFile();
            // earlier releases and Redis leave these files readable by all users
            for (String directive : List.of("dbfilename", "appenddirname")) {
                PrivateFiles.denyOthers(Objects.requireNonNull(node.base().configuration().path(directive)));
            }
            appendOnlyFile.choose(replaced);
            chosen = true;
        }
    }

    /** Whether clients have to wait until {@link #load} has read the files, or has written the first base of the append-only file. */
    boolean delayClients() {
        return appendOnlyFile.enabled() || appendOnlyFile.isStored() || rdb.hasFile();
    }

    /** Loads the data from the files and continues the replication history to which the files belong. */
    void load(boolean ofReplica) throws StartFailure {
        rdb.removeLeftovers();
        boolean clustered = node.base().clustered();
        if (clustered && rdb.isReplaced()) {
            replaced.keep(rdb.file(), !appendOnlyFile.isChosen());
        }
        // a server without files leaves none
        if (clustered || appendOnlyFile.enabled() || rdb.hasFile()) {
            rdb.markAsOwn();
        }
        if (appendOnlyFile.isChosen()) {
            appendOnlyFile.checkOrigin(folder -> {
                if (clustered) {
                    replaced.keep(folder, true);
                }
            });
            appendOnlyFile.load(follower -> client(follower, this::catchUp, assistance()), ofReplica, node.base().shutdown()::isRequested);
            return;
        }
        rdb.start(ofReplica, node.base().shutdown()::isRequested);
        recompress();
        @Nullable LoadedRdb loaded = rdb.atStart();
        if (loaded != null && loaded.replication() != null) {
            node.copies().replication().restore(loaded.replication());
        }
        appendOnlyFile.start(node.base().shutdown()::isRequested);
    }

    /** A client that runs the commands of a file while its thread holds the locks of all slots. */
    FileClient client(StreamFollower follower) {
        return client(follower, () -> { }, null);
    }

    /** No client is served during the load, so it can use the cores of the event loops. Without cluster mode, all keys have one lock. */
    private FileClient.@Nullable Assistance assistance() {
        Configuration configuration = node.base().configuration();
        long roundBytes = configuration.number("parallel-apply-bytes").value();
        return !node.base().clustered() || roundBytes == 0 ? null
                : new FileClient.Assistance(node.base().faults().threads(), configuration.number("io-threads").intValue(), roundBytes);
    }

    /** A load is faster than the clients were, so it does the background work that had made room for their writes. */
    private void catchUp() {
        recompress();
        node.storage().defrag().catchUp();
    }

    private void recompress() {
        Compression compression = node.storage().keyspace().compression();
        // if the values grow, a later entry probably returns to the former dictionary
        while (compression.isOn() && compression.grownBytes() == 0 && !node.base().shutdown().isRequested() && compression.walk()) {
            node.storage().defrag().catchUp();
        }
    }

    private FileClient client(StreamFollower follower, Runnable afterCommands, FileClient.@Nullable Assistance assistance) {
        return new FileClient(node.clients().registry(), dispatchers, loops.allocator(), new SplittableRandom(node.base().clock().nanos()),
                follower, afterCommands, assistance);
    }
}
