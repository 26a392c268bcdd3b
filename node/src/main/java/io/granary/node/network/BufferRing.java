package io.granary.node.network;

import io.granary.node.system.UringHandler;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.uring.IoUring;
import io.netty.channel.uring.IoUringBufferRingConfig;
import io.netty.channel.uring.IoUringChannelOption;
import io.netty.channel.uring.IoUringFixedBufferRingAllocator;
import io.netty.channel.uring.IoUringIoHandlerConfig;

/**
 * The ring of buffers with which io_uring receives again and again after one request ("multishot"). It takes a buffer only when data has
 * arrived. This saves a tenth of the CPU time of a short request. Older kernels have no such ring.
 */
final class BufferRing {

    private static final short ID = 1;
    private static final short BUFFERS = 128;
    private static final int BUFFER_BYTES = 16 * 1024;

    private BufferRing() {}

    static IoHandlerFactory ioHandlerFactory() {
        IoUringIoHandlerConfig config = new IoUringIoHandlerConfig();
        return UringHandler.factory(!IoUring.isRegisterBufferRingSupported() ? config
                : config.setBufferRingConfig(IoUringBufferRingConfig.builder()
                        .bufferGroupId(ID).bufferRingSize(BUFFERS).batchSize(BUFFERS / 2)
                        .allocator(new IoUringFixedBufferRingAllocator(BUFFER_BYTES)).build()));
    }

    /** Lets the connections of clients use the ring. */
    static ServerBootstrap configure(ServerBootstrap clients) {
        return IoUring.isRegisterBufferRingSupported()
                ? clients.childOption(IoUringChannelOption.IO_URING_BUFFER_GROUP_ID, ID) : clients;
    }
}
