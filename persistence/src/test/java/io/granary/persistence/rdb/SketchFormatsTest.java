package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.modules.DataTypes;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The formats of Cuckoo filters, Count-Min sketches, Top-K lists and t-digests. Redis 8.8 with RedisBloom has written the payloads. */
class SketchFormatsTest {

    private static final String FOOTER = "0b00" + "00".repeat(8);

    /** The items a to f, in two tables. */
    private static final String CUCKOO = "07813016e5a289821404020202020206020002020214020202020504cb00c41002040508000006bca900000000";

    private static final String COUNT_MIN = "078108c4a4f9360f10000202020202413105103101000000000000050000002c01000000";

    /** Three entries: an unused one, a with the count 5, and bcd with the count 9. Their string is compressed, and contains addresses. */
    private static final String TOP_K = "07814e8a4af9360f100002030202020104000000000000f03f051017f53cf2050000009da4f6a209000000"
            + "05c3304048010000e00d000417f53cf201201a08b8354c7e267f000005200b4000049da4f6a203200800c0a0170009200b20000000"
            + "0501000502610005046263640000";

    /** The observations 1, 2, 4, 8 and 16. */
    private static final String T_DIGEST = "07814c3212f9360f100004000000000000084004000000000000f03f040000000000003040021c020402000201"
            + "04000000000000144004000000000000000004000000000000f03f040000000000000840040000000000002040040000000000003040"
            + "04000000000000f03f04000000000000004004000000000000f03f04000000000000f03f00";

    /** The observation 7, without a centroid. */
    private static final String SINGLE = "07814c3212f9360f1000040000000000005940040000000000001c40040000000000001c40024262020002010200"
            + "04000000000000000004000000000000f03f00";

    private static final List<String> ALL = List.of(CUCKOO, COUNT_MIN, TOP_K, T_DIGEST, SINGLE);

    private static RdbValue read(String payload) throws RdbException {
        MemorySegment bytes = Layouts.nativeCopy(HexFormat.of().parseHex(payload + FOOTER));
        return DumpPayload.read(bytes, 0, bytes.byteSize(), 1000);
    }

    /** What DUMP returns for the beginning of a value, without the version and the checksum. */
    private static String written(RdbValue value, long length) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment payload = DumpPayload.of(value.type(), Encoding.RAW, value.bytes().segment(), 0, length, false, arena);
            return HexFormat.of().formatHex(payload.asSlice(0, payload.byteSize() - DumpPayload.FOOTER_BYTES).toArray(Layouts.BYTE));
        }
    }

    private static String rewritten(String payload) throws RdbException {
        try (RdbValue value = read(payload)) {
            assertThat(DataTypes.KINDS.isValid(Encoding.RAW.kind(value.type()), value.bytes().segment(), 0, value.bytes().length()))
                    .as(payload).isTrue();
            return written(value, value.bytes().length());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {CUCKOO, COUNT_MIN, T_DIGEST})
    void aValueIsWrittenAsRedisWritesIt(String payload) throws RdbException {
        assertThat(rewritten(payload)).isEqualTo(payload);
    }

    /** Redis 8.12 writes every sketch in encoding 1, which Redis 8.8 and Granary 0.6.0 refuse. */
    @Test
    void aCountMinSketchGetsEncoding1OnlyForAnUnusualCellSize() throws RdbException {
        String start = "078108c4a4f9360f1001" + "0202" + "0202" + "024131";
        assertThat(rewritten(start + "0204" + COUNT_MIN.substring(start.length()))).isEqualTo(COUNT_MIN);
        String narrow = start + "0202" + "0508" + "3101000005002c01" + "00";
        assertThat(rewritten(narrow)).isEqualTo(narrow);
        try (RdbValue value = read(narrow)) {
            assertThat(value.level()).isEqualTo(FeatureLevel.V0_7_0);
        }
        for (String invalid : List.of("02000510" + "00".repeat(16), "0203050c" + "00".repeat(12), "02080520" + "ff".repeat(32))) {
            assertThatThrownBy(() -> rewritten(start + invalid + "00")).hasMessageContaining("damaged");
        }
    }

    @Test
    void aTopKListIsWrittenWithoutAddresses() throws RdbException {
        String entries = "00".repeat(24) + "17f53cf2" + "01000000" + "00".repeat(8) + "05000000" + "00000000"
                + "9da4f6a2" + "03000000" + "00".repeat(8) + "09000000" + "00000000";
        assertThat(rewritten(TOP_K)).isEqualTo(TOP_K.replaceAll("05c3.*0501", "054048" + entries + "0501"));
    }

    @Test
    void aSingleObservationGetsItsCentroid() throws RdbException {
        assertThat(rewritten(SINGLE)).endsWith("04000000000000" + "1c40" + "04000000000000" + "f03f" + "00");
    }

    @Test
    void aCuckooFilterWithTheFormerHashIsRefused() {
        assertThatThrownBy(() -> rewritten("07813016e5a2898214" + "03" + "020102020201" + "0504cb000000" + "00"))
                .isInstanceOf(RdbException.class).hasMessageContaining("the encoding 3 of RedisBloom 2.0");
    }

    /** A slot move adds the parts of a value one by one. A snapshot between two of them must be readable. */
    @Test
    void eachBeginningOfAValueIsWrittenAsSomeValue() throws RdbException {
        for (String payload : ALL) {
            try (RdbValue value = read(payload)) {
                for (long length = 0; length < value.bytes().length(); length++) {
                    assertThat(rewritten(written(value, length))).startsWith(payload.substring(0, 20));
                }
            }
        }
    }

    /** No length is trusted, and a value that was accepted can be written and read again. */
    @Test
    @Tag("system")
    void aPayloadWithAWrongByteIsRefusedOrIsAValidValue() throws RdbException {
        for (String payload : ALL) {
            int refused = 0;
            for (int at = 18; at < payload.length(); at += 2) {
                for (String wrong : List.of("00", "01", "03", "3f", "7f", "80", "81", "ff", "", "807fffffff", "81" + "ff".repeat(8))) {
                    String again;
                    try {
                        again = rewritten(payload.substring(0, at) + wrong + payload.substring(at + 2));
                    } catch (RdbException _) {
                        refused++;
                        continue;
                    }
                    assertThat(rewritten(again)).isEqualTo(again);
                }
            }
            assertThat(refused).isGreaterThan(payload.length());
        }
    }
}
