package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeId;
import io.granary.node.acl.Hmac;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Who can open a sealed message. */
class SealTest {

    private static final NodeId NODE = new NodeId("a".repeat(NodeId.LENGTH));
    private static final NodeId OTHER = new NodeId("b".repeat(NodeId.LENGTH));
    private static final byte[] PASSWORD = Hmac.derivedKey("secret", "test");
    private static final byte[] CONTENT = "users and settings".getBytes(StandardCharsets.US_ASCII);

    @Test
    void aRequestIsForOneNodeThatKnowsThePassword() {
        byte[] request = Seal.ofRequest(PASSWORD, NODE).close(CONTENT);
        assertThat(Seal.ofRequest(PASSWORD, NODE).open(request)).isEqualTo(CONTENT);
        assertThat(Seal.ofRequest(PASSWORD, OTHER).open(request)).isNull();
        assertThat(Seal.ofRequest(Hmac.derivedKey("Secret", "test"), NODE).open(request)).isNull();
        assertThat(new String(request, StandardCharsets.ISO_8859_1)).doesNotContain("users");
    }

    @Test
    void aReplyAnswersOneRequest() {
        byte[] request = Seal.ofRequest(PASSWORD, NODE).close(new byte[0]);
        byte[] next = Seal.ofRequest(PASSWORD, NODE).close(new byte[0]);
        byte[] reply = Seal.ofReply(PASSWORD, NODE, request).close(CONTENT);
        assertThat(Seal.ofReply(PASSWORD, NODE, request).open(reply)).isEqualTo(CONTENT);
        assertThat(Seal.ofReply(PASSWORD, NODE, next).open(reply)).isNull();
        // an attacker cannot return a request as its own reply
        assertThat(Seal.ofReply(PASSWORD, NODE, request).open(request)).isNull();
    }

    @Test
    void noByteCanBeChangedOrLeftOut() {
        Seal seal = Seal.ofRequest(PASSWORD, NODE);
        byte[] request = seal.close(CONTENT);
        for (int i = 0; i < request.length; i++) {
            byte[] changed = request.clone();
            changed[i] ^= 1;
            assertThat(seal.open(changed)).as("byte " + i).isNull();
            byte[] shorter = new byte[i];
            System.arraycopy(request, 0, shorter, 0, i);
            assertThat(seal.open(shorter)).as("only " + i + " bytes").isNull();
        }
    }
}
