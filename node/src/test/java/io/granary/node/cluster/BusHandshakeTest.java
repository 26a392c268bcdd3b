package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeId;
import io.granary.node.cluster.BusHandshake.Admitted;
import io.granary.node.cluster.BusHandshake.Refused;
import io.granary.node.config.BusSecrets;
import io.granary.node.config.Configuration;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which ends of a link accept each other. */
class BusHandshakeTest {

    private static final NodeId DIALLER = new NodeId("a".repeat(NodeId.LENGTH));
    private static final NodeId ACCEPTOR = new NodeId("b".repeat(NodeId.LENGTH));

    private static final class End {
        final ByteBuf sent = Unpooled.buffer();
        final BusHandshake handshake;
        BusHandshake.@Nullable Result result;

        /** Each capital letter stands for a secret. */
        End(NodeId id, String words, String... ownKeys) {
            List<String> keys = List.of(ownKeys);
            Configuration configuration = Configuration.of("--cluster-bus-secret", words.replaceAll("[A-Z]", "a-rather-long-secret-$0"));
            handshake = new BusHandshake(id.equals(DIALLER), id, BusSecrets.of(configuration), keys, sent::writeBytes);
        }

        void hear(ByteBuf bytes) {
            while (result == null && bytes.isReadable()) {
                result = handshake.read(bytes.readSlice(1));
            }
        }
    }

    private final End dialler = new End(DIALLER, "A");
    private final End acceptor = new End(ACCEPTOR, "A");

    private static void talk(End from, End to) {
        from.hear(to.sent);
        to.hear(from.sent);
        from.hear(to.sent);
    }

    @ParameterizedTest
    @CsvSource({
        "A, A, true", "B A, A, true", "A, B A, true", "A B, B C, true", "A none, A, true", "A, none A, true", "A none, none, true",
        "A none, B none, true", "A, B, false", "A, none, false", "A none, B, false", "A, B none, false", "A B, C D, false"})
    void bothEndsReachTheSameResult(String ofDialler, String ofAcceptor, boolean admitted) {
        End from = new End(DIALLER, ofDialler);
        End to = new End(ACCEPTOR, ofAcceptor);
        talk(from, to);
        assertThat(from.result).isInstanceOf(admitted ? Admitted.class : Refused.class).hasSameClassAs(to.result);
        assertThat(from.sent.readerIndex(0).toString(StandardCharsets.ISO_8859_1)).doesNotContain("secret");
    }

    @Test
    void bothEndsLearnTheirCommonKeys() {
        End from = new End(DIALLER, "none", "new", "old");
        End to = new End(ACCEPTOR, "none", "older", "old");
        talk(from, to);
        assertThat(from.result).isEqualTo(new Admitted(ACCEPTOR, List.of(), List.of("old")));
        assertThat(to.result).isEqualTo(new Admitted(DIALLER, List.of(), List.of("old")));
    }

    @Test
    void aStrangerGetsNothingToTestGuessesOfThePasswordAgainst() {
        End stranger = new End(DIALLER, "none", "guess");
        End member = new End(ACCEPTOR, "none", "password");
        stranger.hear(member.sent);
        member.hear(stranger.sent);
        assertThat(ByteBufUtil.getBytes(member.sent)).containsOnly(0);
    }

    @Test
    void aRecordedHandshakeOpensNoOtherLink() {
        talk(dialler, acceptor);
        End nextAcceptor = new End(ACCEPTOR, "A");
        nextAcceptor.hear(dialler.sent.readerIndex(0));
        assertThat(nextAcceptor.result).isInstanceOf(Refused.class);
        End nextDialler = new End(DIALLER, "A");
        nextDialler.hear(acceptor.sent.readerIndex(0));
        assertThat(nextDialler.result).isInstanceOf(Refused.class);
    }

    @Test
    void anEchoProvesNothing() {
        dialler.hear(dialler.sent);
        assertThat(dialler.result).isInstanceOf(Refused.class);
    }

    @Test
    void theProofCoversEachByteOfBothHellos() {
        for (int i = 0; i < 2 * dialler.sent.readableBytes(); i++) {
            End from = new End(DIALLER, "A");
            End to = new End(ACCEPTOR, "A");
            ByteBuf hello = i % 2 == 0 ? from.sent : to.sent;
            // this turns the letters of one ID into those of the other
            hello.setByte(i / 2, hello.getByte(i / 2) ^ 3);
            talk(from, to);
            assertThat(from.result instanceof Admitted || to.result instanceof Admitted).as("byte %d", i / 2).isFalse();
        }
    }

    @Test
    void aStrangerThatConnectsGetsNoProof() {
        End stranger = new End(DIALLER, "B");
        stranger.hear(acceptor.sent);
        acceptor.hear(stranger.sent);
        assertThat(ByteBufUtil.getBytes(acceptor.sent)).containsOnly(0);
    }
}
