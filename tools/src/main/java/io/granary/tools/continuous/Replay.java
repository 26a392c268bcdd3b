package io.granary.tools.continuous;

import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.system.Clock;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.RequestScanner;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * Calculates the data of a primary at one offset of its replication log. A node in this process loads the snapshot and the log up
 * to this offset, and saves its data as an RDB. For this node, the time stands still at the moment that is restored, so that no key
 * expires.
 */
final class Replay {

    private static final String FOLDER = "appendonlydir";
    private static final String NAME = "appendonly.aof";
    private static final String RESULT = "dump.rdb";

    private final Recording recording;
    private final Path scratch;

    /** @param scratch a new folder for files that are needed until the end of the restoration */
    Replay(Recording recording, Path scratch) {
        this.recording = recording;
        this.scratch = scratch;
    }

    /** Returns the RDB with the data at an offset. */
    Path to(long offset, Instant time) throws IOException {
        if (offset == recording.first()) {
            return recording.base();
        }
        Path files = PrivateFiles.createDirectories(scratch.resolve(FOLDER));
        AofManifest manifest = AofManifest.EMPTY.rewritten(NAME, "rdb", 0).withIncrement(NAME);
        link(recording.base(), files.resolve(manifest.newBase().name()));
        copyLog(offset, files.resolve(manifest.increments().getLast().name()));
        PrivateFiles.write(files.resolve(NAME + ".manifest"), manifest.toBytes());
        save(time);
        Recording.deleteAll(files);
        return scratch.resolve(RESULT);
    }

    private static void link(Path file, Path name) throws IOException {
        try {
            Files.createLink(name, file);
        } catch (UnsupportedOperationException | IOException _) {
            Files.copy(file, name);
        }
    }

    // ---- the log

    private void copyLog(long to, Path file) throws IOException {
        try (FileChannel out = PrivateFiles.open(file, StandardOpenOption.TRUNCATE_EXISTING)) {
            List<Recording.Segment> segments = recording.segments();
            for (int i = 0; i < segments.size() && segments.get(i).first() <= to; i++) {
                long end = i + 1 < segments.size() ? Math.min(to, segments.get(i + 1).first()) : to;
                Recording.read(segments.get(i), end, requests -> copyChanges(requests, out));
            }
        }
    }

    /**
     * Copies commands without the requests for replicas only. One of them hides the keys of slots that a primary is importing. Here all
     * keys are needed, because the moment says which primary owned a slot.
     */
    private static void copyChanges(ByteBuffer requests, WritableByteChannel out) throws IOException {
        RequestScanner scanner = new RequestScanner();
        if (!scanner.scan(requests) || scanner.unitEnd() != requests.remaining()) {
            throw new IOException("the moment is inside of a command");
        }
        int from = 0;
        for (int i = 0; i < scanner.marks(); i++) {
            write(requests, from, (int) scanner.markedFrom(i), out);
            from = (int) scanner.markedTo(i);
        }
        write(requests, from, requests.remaining(), out);
    }

    private static void write(ByteBuffer bytes, int from, int to, WritableByteChannel out) throws IOException {
        ByteBuffer part = bytes.slice(from, to - from);
        while (part.hasRemaining()) {
            out.write(part);
        }
    }

    // ---- the node

    private void save(Instant time) throws IOException {
        String password = UUID.randomUUID().toString();
        // the recording does not tell how many databases the cluster has
        String databases = Integer.toString(Configuration.clusterDatabasesMax());
        ClusterPlan plan = ClusterPlan.of(1, 0, "--dir", scratch.toString(), "--appendonly", "yes", "--cluster-databases", databases,
                "--appenddirname", FOLDER, "--appendfilename", NAME, "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0",
                "--dbfilename", RESULT, "--requirepass", password, "--maxmemory", "0", "--standalone-port", "0", "--cluster-promise", "off")
                .atPort(NodePorts.next()).in(_ -> Surroundings.MACHINE.with(new StoppedClock(time)));
        try (EmbeddedCluster node = EmbeddedCluster.unformed(plan);
                Connection connection = Connection.open(
                        Address.parse(node.node(0).address()), new Access(null, password, 0))) {
            connection.call("SAVE");
        } catch (IllegalStateException refusal) {
            throw new DamageException(recording.folder() + " cannot be loaded: " + refusal.getMessage(), refusal);
        } catch (UncheckedIOException failure) {
            throw failure.getCause();
        }
    }

    /** The wall clock of the node always shows the same time. Its timeouts work as usual. */
    private record StoppedClock(Instant time) implements Clock {

        @Override
        public long unixMs() {
            return time.toEpochMilli();
        }

        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public long unixMicros() {
            return time.toEpochMilli() * 1000;
        }
    }
}
