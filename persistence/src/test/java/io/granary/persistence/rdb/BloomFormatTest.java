package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.modules.bloom.ChainHeader;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The encodings in which RedisBloom has written Bloom filters. */
class BloomFormatTest {

    private static final String TYPE_AND_MODULE = "07813016e5a289bef8";
    private static final String FOOTER = "0b00" + "00".repeat(8);

    /** A filter for 100 items with the bits of {@code foo}, from its capacity on. */
    private static final String FILTER = "024064" + "047b14ae47e17a743f" + "0208" + "04e9862fb2350e2640" + "024480" + "0200" + "054090"
            + bits() + "0201";

    /** The bits 21, 25, 145, 269, 475, 599, 723 and 847 of 1152. */
    private static String bits() {
        byte[] bits = new byte[144];
        for (int bit : new int[] {21, 25, 145, 269, 475, 599, 723, 847}) {
            bits[bit / 8] |= (byte) (1 << bit % 8);
        }
        return HexFormat.of().formatHex(bits);
    }

    private static RdbValue read(String value) throws RdbException {
        MemorySegment bytes = Layouts.nativeCopy(HexFormat.of().parseHex(TYPE_AND_MODULE + value + "00" + FOOTER));
        return DumpPayload.read(bytes, 0, bytes.byteSize(), 1000);
    }

    /** What DUMP returns for a value, without the version and the checksum. */
    private static String written(NativeBytes value) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment payload = DumpPayload.of(ValueType.BLOOM, Encoding.RAW, value.segment(), 0, value.length(), true, arena);
            return HexFormat.of().formatHex(payload.asSlice(0, payload.byteSize() - DumpPayload.FOOTER_BYTES).toArray(Layouts.BYTE));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "04" + "0201" + "0201" + "0205" + "0202",
        "03" + "0201" + "0201" + "0205",
        "02" + "0201" + "0201" + "0205"
    })
    void oldEncodingsHaveFewerFieldsOfTheChain(String chain) throws RdbException {
        try (RdbValue value = read(chain + FILTER)) {
            assertThat(value.type()).isEqualTo(ValueType.BLOOM);
            assertThat(written(value.bytes())).isEqualTo(TYPE_AND_MODULE + "04" + "0201" + "0201" + "0205" + "0202" + FILTER + "00");
        }
    }

    @Test
    void aChainHasSeveralFilters() throws RdbException {
        String chain = "04" + "0202" + "0202" + "0205" + "0202" + FILTER + FILTER;
        try (RdbValue value = read(chain)) {
            assertThat(written(value.bytes())).isEqualTo(TYPE_AND_MODULE + chain + "00");
        }
    }

    /** A slot migration adds the parts of a value one by one. A snapshot between two of them must be readable. */
    @Test
    void missingBytesAreWrittenAsZeros() throws IOException {
        try (RdbValue value = read("04" + "0201" + "0201" + "0205" + "0202" + FILTER); NativeBytes part = new NativeBytes()) {
            long header = new ChainHeader(value.bytes()).length();
            for (long length : new long[] {0, 10, header, header + 5, value.bytes().length() - 1}) {
                part.clear();
                part.append(value.bytes().segment(), 0, length);
                String written = written(part);
                try (RdbValue again = read(written.substring(TYPE_AND_MODULE.length(), written.length() - 2))) {
                    assertThat(again.bytes().length()).as("of %d bytes", length)
                            .isEqualTo(length < header ? header + Long.BYTES : value.bytes().length());
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "05 0201 0201 0205 0202 | a Bloom filter has the encoding 5 of a newer module",
        "00 0201 0201 | no Bloom filter has the encoding 0",
        "04 0201 0200 0205 0202 | a key has 0 Bloom filters",
        "04 0201 0280ffffffff 0205 0202 | 4294967295 is too much for the number of Bloom filters",
        "04 0201 02807fffffff 0205 0202 | a key has 2147483647 Bloom filters",
        "04 0202 0201 0205 0202 F | a Bloom filter is damaged",
        "04 0201 0201 0207 0202 F | a Bloom filter is damaged",
        "04 0201 0201 0205 0202 F 0201 | there is more after a Bloom filter",
        "04 0201 0201 0205 0202 0501 | a value of a module has an unexpected field",
        "04 0201 0201 0205 0202 024064 047b14ae47e17a743f 0209 04e9862fb2350e2640 0240400200 0508 0000000000000000 0201 "
                + "| a Bloom filter is damaged",
        "04 0201 0201 0205 0202 024064 047b14ae47e17a743f 0208 04e9862fb2350e2640 0244800200 0501 00 0201 "
                + "| a Bloom filter of 1152 bits has 1 bytes"
    })
    void damagedFiltersAreRefused(String value, String reason) {
        assertThatThrownBy(() -> read(value.replace("F", FILTER).replace(" ", ""))).isInstanceOf(RdbException.class)
                .hasMessageContaining(reason);
    }
}
