package io.granary.node.trial;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.LastSteps;
import io.granary.node.simulation.Host;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Runs a node of an {@code EmbeddedCluster}. A test can read the state of such a node without a request. */
public class EmbeddedMachine extends JvmMachine {

    private final EmbeddedNode node;
    private final AtomicLong leakedBytes = new AtomicLong();

    /** @param node runs already, on this host and with this disk */
    protected EmbeddedMachine(EmbeddedNode node, @Nullable Host host, TrialDisk disk) {
        super(host, disk);
        this.node = node;
    }

    protected final EmbeddedNode node() {
        return node;
    }

    @Override
    final void startNode() {
        node.start();
    }

    @Override
    final boolean hasNode() {
        return node.isRunning();
    }

    @Override
    final void stopNode() {
        leakedBytes.addAndGet(LastSteps.stopAndCountBuffers(node));
    }

    /** The bytes of the buffers that the ended processes have not released. A killed node, too, runs the steps that free its memory. */
    public final long leakedBytes() {
        return leakedBytes.get();
    }

    @Override
    public final void terminate() {
        run(() -> LastSteps.take(node));
        kill();
    }

    @Override
    public final boolean pause() {
        if (hasHost()) {
            return super.pause();
        }
        try {
            node.pause();
            return true;
        } catch (IllegalStateException _) {
            return false;
        } catch (RejectedExecutionException _) {
            // another thread has ended the node meanwhile
            node.resume();
            return false;
        }
    }

    @Override
    public final void resume() {
        if (hasHost()) {
            super.resume();
        } else {
            node.resume();
        }
    }
}
