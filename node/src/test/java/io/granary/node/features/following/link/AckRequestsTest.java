package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.RequestEncoder;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class AckRequestsTest {

    @Test
    void aRequestIsFoundOnceWhereverItIsDivided() {
        byte[] request = RequestEncoder.encode("REPLCONF", "GETACK", "*");
        AckRequests requests = new AckRequests();
        for (int at = 0; at <= request.length; at++) {
            boolean inFirst = requests.areIn(ByteBuffer.wrap(request, 0, at));

            assertThat(requests.areIn(ByteBuffer.wrap(request, at, request.length - at))).as("divided at %d", at).isNotEqualTo(inFirst);
            assertThat(requests.areIn(ByteBuffer.wrap(RequestEncoder.encode("SET", "GETACKS", "1")))).isFalse();
        }
    }
}
