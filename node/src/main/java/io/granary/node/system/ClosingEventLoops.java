package io.granary.node.system;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Event loops that close all their sockets when they end.
 *
 * <p>Netty 4.2 closes the sockets of an event loop at the beginning of a turn. If an event loop is told to end while it runs the tasks of a
 * turn, this turn may be the last one. Then the sockets would stay open, and clients would wait for ever. So the first step here is a task
 * that closes the sockets.
 */
public final class ClosingEventLoops extends MultiThreadIoEventLoopGroup {

    private final Map<Executor, IoHandler> transports;

    private ClosingEventLoops(int count, ThreadFactory threads, IoHandlerFactory transport, Map<Executor, IoHandler> transports) {
        super(count, threads, loop -> {
            IoHandler handler = transport.newHandler(loop);
            transports.put(loop, handler);
            return handler;
        });
        this.transports = transports;
    }

    public ClosingEventLoops(int count, ThreadFactory threads, IoHandlerFactory transport) {
        this(count, threads, transport, new ConcurrentHashMap<>());
    }

    /** Event loops that use Java NIO, which works on every platform. */
    public static ClosingEventLoops nio(int count, ThreadFactory threads) {
        return new ClosingEventLoops(count, threads, NioIoHandler.newFactory());
    }

    /** An event loop that reports the faults of scheduled tasks. */
    private final class Loop extends SingleThreadIoEventLoop {

        private Loop(Executor threads, IoHandlerFactory transport) {
            super(ClosingEventLoops.this, threads, transport);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            return super.schedule(Uncaught.reporting(task), delay, unit);
        }

        @Override
        public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
            return super.schedule(() -> {
                try {
                    return task.call();
                } catch (RuntimeException | Error fault) {
                    Uncaught.report(fault);
                    throw fault;
                }
            }, delay, unit);
        }

        @Override
        public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
            return super.scheduleAtFixedRate(Uncaught.reporting(task), delay, period, unit);
        }

        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long delay, long pause, TimeUnit unit) {
            return super.scheduleWithFixedDelay(Uncaught.reporting(task), delay, pause, unit);
        }
    }

    @Override
    protected IoEventLoop newChild(Executor threads, IoHandlerFactory transport, Object... unused) {
        return new Loop(threads, transport);
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        if (!isShuttingDown()) {
            transports.forEach((loop, transport) -> loop.execute(transport::prepareToDestroy));
        }
        return super.shutdownGracefully(quietPeriod, timeout, unit);
    }
}
