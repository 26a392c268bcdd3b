package io.granary.node.standalone;

import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.flush.FlushConsolidationHandler;
import java.util.function.BiConsumer;

/** Either end of the connection that carries the lines of {@link ReceiptReports}. */
final class ReceiptLines extends ClosingHandler {

    private static final int LINE_BYTES_MAX = 128;

    private final BiConsumer<Channel, String> reader;
    private final StringBuilder line = new StringBuilder();

    ReceiptLines(BiConsumer<Channel, String> reader) {
        this.reader = reader;
    }

    /** The lines of one turn of the event loop leave together. */
    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.pipeline().addBefore(context.name(), null,
                new FlushConsolidationHandler(FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true));
    }

    /** Drops the line if the other node does not read. The owner repeats its questions. */
    static void send(Channel channel, String line) {
        if (channel.isWritable()) {
            channel.writeAndFlush(ByteBufUtil.writeAscii(channel.alloc(), line + '\n'), channel.voidPromise());
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            while (bytes.isReadable()) {
                char next = (char) bytes.readUnsignedByte();
                if (next == '\n') {
                    String complete = line.toString();
                    line.setLength(0);
                    reader.accept(context.channel(), complete);
                } else if (line.length() < LINE_BYTES_MAX) {
                    line.append(next);
                }
            }
        } finally {
            bytes.release();
        }
    }

    /** The port of clients lets the other half of a connection stay open. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            context.close();
        }
    }
}
