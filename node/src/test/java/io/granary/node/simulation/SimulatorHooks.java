package io.granary.node.simulation;

import io.granary.gossip.Input;
import io.granary.gossip.Output;
import io.granary.gossip.machine.Gossip;
import io.granary.node.client.SendQueue;
import io.granary.node.system.Machine;
import io.netty.channel.Channel;
import io.netty.channel.nio.AbstractNioChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.ToLongFunction;

/** What the rewritten classes of Granary and Netty call, beside the hooks of the JDK. {@link Edits} names the callers. */
public final class SimulatorHooks {

    private static final long YIELD_NANOS = 200_000;
    private static final Threshold[] THRESHOLDS = Threshold.values();

    private SimulatorHooks() {}

    /** Compares a value with the limit of a {@link Threshold}. */
    public static int compare(long value, long limit, int threshold) {
        return Long.compare(value, limit(value, limit, threshold));
    }

    public static int compare(int value, int limit, int threshold) {
        return compare((long) value, (long) limit, threshold);
    }

    /** Cuts a size down to a lowered {@link Threshold}. */
    public static long size(long wanted, int threshold) {
        return Math.min(wanted, limit(wanted, Long.MAX_VALUE, threshold));
    }

    private static long limit(long value, long usual, int threshold) {
        return Simulation.isRunning() ? Simulation.current().limit(THRESHOLDS[threshold], value, usual) : usual;
    }

    public static void execute(Runnable task) {
        Thread.ofVirtual().name("global").start(task);
    }

    /** The first of several unused ports. */
    public static int next(int count) {
        return Simulation.current().network().unusedPorts(count);
    }

    /** The platform thread whose work the running thread does, or else the running thread. */
    public static Thread currentThread() {
        return Simulation.current().scheduler().standsFor();
    }

    /** The boot ID of the machine. */
    public static String bootId() {
        return Simulation.current().scheduler().host().bootId();
    }

    public static Machine.CpuTime cpuTime() {
        return new Machine.CpuTime(0, 0);
    }

    /** See {@link SendQueue}. */
    public static long bytes(Channel channel) {
        return askSocket(channel, TcpSocket::sendQueue);
    }

    public static long bytesAtReset(Channel channel) {
        return askSocket(channel, TcpSocket::unacknowledged);
    }

    private static long askSocket(Channel channel, ToLongFunction<TcpSocket> question) {
        return channel.unsafe() instanceof AbstractNioChannel.NioUnsafe nio && nio.ch() instanceof SimulatedSocketChannel simulated
                ? question.applyAsLong((TcpSocket) simulated.endpoint()) : SendQueue.UNKNOWN;
    }

    public static void log(byte[] lines) {
        Simulation.note(new String(lines, StandardCharsets.UTF_8));
    }

    public static List<Output> handle(Gossip machine, long nowMs, Input input) {
        List<Output> outputs = machine.handle(nowMs, input);
        Simulation.current().decisions().made(Simulation.current().scheduler().host(), nowMs, input, outputs);
        return outputs;
    }

    /** A thread of a play gives way for a while. Other threads, such as those of cleaners, only spin on. */
    public static void yieldLong() {
        if (Simulation.isRunning()) {
            Simulation.current().scheduler().stall(YIELD_NANOS);
        }
    }

    public static void mayStall() {
        Simulation.mayStall();
    }

    /** See {@link SharedAccesses}. */
    public static void mayPreempt(int point) {
        Simulation.mayPreempt(point);
    }
}
