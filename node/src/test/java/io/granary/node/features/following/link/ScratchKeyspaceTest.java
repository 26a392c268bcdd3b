package io.granary.node.features.following.link;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.resp.Frame;
import io.granary.slots.command.Requests;
import io.granary.slots.packed.NativeBytes;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScratchKeyspaceTest {

    /** The runner fetches {@code w_1} twice for {@code SORT l BY w_* STORE w_1}: as the destination, and as a weight. */
    @ParameterizedTest
    @ValueSource(longs = {-1, 2_000_000_000_000L})
    void aKeyMayBeFetchedTwice(long expiryMs) throws Exception {
        CodecSettings codecs = new CodecSettings(Configuration.of());
        try (ScratchKeyspace keyspace = new ScratchKeyspace(codecs, UnpooledByteBufAllocator.DEFAULT, new SplittableRandom(1));
                NativeBytes payload = new NativeBytes()) {
            ask(keyspace, "SET", "weight", "7");
            byte[] dumped = ((Frame.Bulk) ask(keyspace, "DUMP", "weight")).bytes();
            payload.append(MemorySegment.ofArray(dumped), 0, dumped.length);

            keyspace.put(0, "w_1".getBytes(US_ASCII), payload, expiryMs);
            keyspace.put(0, "w_1".getBytes(US_ASCII), payload, expiryMs);

            assertThat(ask(keyspace, "GET", "w_1").text()).isEqualTo("7");
            assertThat(ask(keyspace, "PEXPIRETIME", "w_1").text()).isEqualTo(Long.toString(expiryMs));
        }
    }

    private static Frame ask(ScratchKeyspace keyspace, String... words) {
        keyspace.run(Requests.of(words), 0, 0);
        return Frame.of(keyspace.lastReply().toArray());
    }
}
