package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.zip.Inflater;
import java.util.zip.InflaterOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class CompressionTest {

    private static final int ROUND_BYTES = 512 * 1024;
    private static final int CHEAP_ROUNDS = (int) (Compression.CHEAP_BYTES_PER_SECOND / ROUND_BYTES);
    private static final int PIECES_MAX = 100;

    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final Inflater inflater = new Inflater(true);
    private final InflaterOutputStream replica = new InflaterOutputStream(received, inflater);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private long nanos;
    private long socketMs;
    private long lineBytes;

    /** Takes each piece after {@code socketMs}. */
    private final class Socket extends ChannelOutboundHandlerAdapter {

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) throws IOException {
            ByteBuf piece = (ByteBuf) message;
            lineBytes += piece.readableBytes();
            replica.write(ByteBufUtil.getBytes(piece));
            piece.release();
            nanos += TimeUnit.MILLISECONDS.toNanos(socketMs);
            promise.setSuccess();
        }
    }

    @BeforeEach
    void connect() {
        channel.freezeTime();
        channel.pipeline().addLast(new Socket(), new Compression(null, () -> nanos));
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        inflater.end();
    }

    /** Checks that the replica has all bytes when the write is complete. Returns how many were on the line. */
    private long send(byte[] bytes) {
        lineBytes = 0;
        received.reset();
        ChannelFuture sent = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes));
        for (int piece = 0; piece < PIECES_MAX && !sent.isDone(); piece++) {
            channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
        }
        assertThat(sent.isSuccess()).isTrue();
        assertThat(Arrays.mismatch(received.toByteArray(), bytes)).isEqualTo(-1);
        return lineBytes;
    }

    private long sendRound() {
        return send(new byte[ROUND_BYTES]);
    }

    private void useUpCheapBytes() {
        for (int round = 0; round < CHEAP_ROUNDS; round++) {
            assertThat(sendRound()).isLessThan(ROUND_BYTES / 10);
        }
    }

    @Test
    void aFastLineGetsOnlyTheFirstMegabytesOfEachSecondCompressed() {
        useUpCheapBytes();
        assertThat(sendRound()).isGreaterThan(ROUND_BYTES);

        nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(sendRound()).isLessThan(ROUND_BYTES / 10);
    }

    @Test
    void aSlowLineGetsEverythingCompressed() {
        useUpCheapBytes();
        socketMs = 30;
        assertThat(sendRound()).isGreaterThan(ROUND_BYTES);
        assertThat(sendRound()).isLessThan(ROUND_BYTES / 10);
    }

    @Test
    void bytesThatCannotBeCompressedArriveInBothModes() {
        Random random = new Random(1);
        for (int write = 0; write < 60; write++) {
            byte[] bytes = new byte[random.nextInt(1 << random.nextInt(10, 21))];
            random.nextBytes(bytes);
            send(bytes);
        }
        byte[] last = new byte[CHEAP_ROUNDS * ROUND_BYTES];
        random.nextBytes(last);
        send(last);
        assertThat(sendRound()).isGreaterThan(ROUND_BYTES);
    }

    @Test
    void theEndOfTheConnectionReleasesWhatWaits() {
        ByteBuf bytes = Unpooled.buffer().writeZero(ROUND_BYTES);
        ChannelFuture sent = channel.writeAndFlush(bytes);
        channel.close();

        assertThat(sent.cause()).isInstanceOf(IOException.class);
        assertThat(bytes.refCnt()).isZero();
    }
}
