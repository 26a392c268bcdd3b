package io.granary.node.features.following;

import io.granary.gossip.NodeView;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Plays a runner for one slot: sends the units of a source to the owner, and begins again behind what the owner has after each failure. It
 * ends when the owner has acknowledged the last unit.
 */
final class TestRunner implements Runnable {

    private static final int ERRORS_MAX = 600;
    private static final int REST_MS_MAX = 100;

    private final EmbeddedCluster cluster;
    private final TestSource source;
    private final long copyNumber;
    private final int slot;
    private final String tag;
    private final SplittableRandom random;
    /** The number of units; the largest number as long as it is unknown. */
    private final AtomicLong end;
    /** The highest number of a unit that any runner has sent. */
    private final AtomicLong sent;
    private int errors;

    TestRunner(
            EmbeddedCluster cluster, TestSource source, long copyNumber, int slot, String tag, SplittableRandom random, AtomicLong end,
            AtomicLong sent) {
        this.cluster = cluster;
        this.source = source;
        this.copyNumber = copyNumber;
        this.slot = slot;
        this.tag = tag;
        this.random = random;
        this.end = end;
        this.sent = sent;
    }

    @Override
    public void run() {
        long next = 0;
        while (next < end.get()) {
            try (Connection owner = connect()) {
                if (owner == null) {
                    idle();
                    continue;
                }
                next = feed(owner, next);
            } catch (UncheckedIOException failure) {
                if (failure.getCause() instanceof SocketTimeoutException) {
                    throw new AssertionError("the owner of slot " + slot + " neither answers nor closes the connection", failure);
                }
                idle();
            }
        }
    }

    private void idle() {
        if (++errors > ERRORS_MAX) {
            throw new AssertionError("slot " + slot + " does not go on");
        }
        try {
            Thread.sleep(random.nextInt(REST_MS_MAX));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted");
        }
    }

    private @Nullable Connection connect() {
        for (EmbeddedNode node : cluster.nodes()) {
            if (node.isRunning()) {
                NodeView owner = node.view().owner(slot);
                if (owner != null && random.nextInt(3) > 0) {
                    return Connection.raw(owner.port());
                }
            }
        }
        return null;
    }

    /** Returns the next unit for another connection. */
    private long feed(Connection owner, long first) {
        if (!owner.cli("CLUSTER", "FOLLOWED", "BEGIN", "test", Long.toString(copyNumber)).equals("OK")) {
            idle();
            return first;
        }
        long next = first;
        long acknowledged = next;
        owner.request("CLUSTER", "FOLLOWED", "CLEAR", Integer.toString(slot), Long.toString(copyNumber));
        long steps = 1;
        while (acknowledged < end.get()) {
            StringBuilder batch = new StringBuilder();
            for (int i = random.nextInt(1, 30); i > 0 && next < end.get(); i--, next++, steps++) {
                batch.append("CLUSTER FOLLOWED STEP ").append(slot).append(' ').append(copyNumber).append(' ')
                        .append(next == 0 ? 0 : TestSource.position(next - 1))
                        .append(' ').append(TestSource.position(next)).append("\r\n").append(source.unit(slot, tag, next));
                sent.accumulateAndGet(next + 1, Math::max);
            }
            owner.send(batch.toString());
            while (acknowledged < next) {
                Frame answer = owner.frame();
                if (answer.isError()) {
                    idle();
                    String[] words = answer.text().split(" ");
                    return words[0].equals("GAP") ? TestSource.unitAfter(Math.max(0, Long.parseLong(words[2]))) : acknowledged;
                }
                acknowledged = Math.max(acknowledged, next - (steps - Long.parseLong(answer.text())));
            }
            idle();
            errors = 0;
        }
        return acknowledged;
    }
}
