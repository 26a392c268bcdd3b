package io.granary.node.trial;

import io.granary.node.simulation.Host;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs a node of Granary in the JVM of the test, on a disk with faults. In a simulation, it may have a host of its own. */
public abstract class JvmMachine implements Machine {

    private final @Nullable Host host;
    private final TrialDisk disk;
    private volatile boolean ending;

    JvmMachine(@Nullable Host host, TrialDisk disk) {
        this.host = host;
        this.disk = disk;
    }

    /** Starts the node. Returns when it has loaded its data. */
    abstract void startNode();

    abstract boolean hasNode();

    /** Stops the node, and frees its memory. */
    abstract void stopNode();

    public final Host host() {
        return Objects.requireNonNull(host, "the node has no simulated host");
    }

    final boolean hasHost() {
        return host != null;
    }

    public final TrialDisk disk() {
        return disk;
    }

    /** Runs a task on the host of the node, if there is one. */
    final void run(Runnable task) {
        if (host == null) {
            task.run();
        } else {
            host.run(task);
        }
    }

    /** Ends the faults of the disk, and starts the node. Throws an {@link IllegalStateException} with the reason if it cannot start. */
    @Override
    public void start() {
        disk.turnOn();
        startOnDiskAsItIs();
    }

    /** As {@link #start}, for a disk that is turned on already and may have got new faults. */
    public final void startOnDiskAsItIs() {
        run(this::startNode);
    }

    @Override
    public final boolean isRunning() {
        return !ending && hasNode();
    }

    @Override
    public void kill() {
        end(false);
    }

    /** Does nothing if no process runs. */
    public final void kill(boolean withoutPower) {
        if (!withoutPower) {
            kill();
        } else if (isRunning()) {
            losePower(ThreadLocalRandom.current());
        }
    }

    /** Ends the process, and takes a random part of what no sync has made durable from the files. */
    public final void losePower(RandomGenerator random) {
        end(true);
        try {
            disk.losePower(random);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void end(boolean withoutPower) {
        if (!isRunning()) {
            return;
        }
        ending = true;
        try {
            if (host == null) {
                release();
            } else {
                host.kill(withoutPower, this::release);
            }
        } finally {
            ending = false;
        }
    }

    private void release() {
        disk.cut();
        stopNode();
    }

    @Override
    public boolean pause() {
        return isRunning() && host().pause();
    }

    @Override
    public void resume() {
        host().resume();
    }
}
