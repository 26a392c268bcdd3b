package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.command.ElementExpiry;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Values that only Redis 8 and Valkey 9 write. Granary reads hashes with a template as ordinary hashes. */
class NewerValuesTest {

    private static final String HEADER = HexFormat.of().formatHex(Bytes.latin("REDIS0017"));
    private static final String END = "ff" + "00".repeat(8);

    private static List<String> elements(NativeBytes listpack) {
        List<String> elements = new ArrayList<>();
        PackedElement element = new PackedElement();
        MemorySegment bytes = listpack.segment();
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            elements.add(new String(element.read(bytes, at).toArray(), StandardCharsets.ISO_8859_1));
        }
        return elements;
    }

    private static Map<String, List<String>> hashes(String content) throws IOException {
        return values(HEADER + content + END);
    }

    private static Map<String, List<String>> values(String bytes) throws IOException {
        byte[] file = HexFormat.of().parseHex(bytes);
        Map<String, List<String>> hashes = new TreeMap<>();
        try (RdbReader reader = new RdbReader(Bytes.trickle(file, 5), file.length, true, 16)) {
            reader.read(entry -> hashes.put(entry.key().text(99), elements(entry.value().bytes())));
        }
        return hashes;
    }

    /** Template 5 has the fields {@code a} and {@code bb}. The first hash is a listpack, and the second one has its values one by one. */
    @Test
    void hashesHaveTheNamesOfTheirFieldsInCommon() throws IOException {
        String template = "f2" + "05" + "02" + "0161" + "026262";
        String listpack = "0f000000" + "0300" + "0501" + "817802" + "817902" + "ff";
        assertThat(hashes(template + "1e" + "026831" + "0f" + listpack + "20" + "026832" + "05" + "0178" + "c011"))
                .isEqualTo(Map.of("h1", List.of("a", "x", "bb", "y"), "h2", List.of("a", "x", "bb", "17")));
        assertThatThrownBy(() -> hashes("20" + "026832" + "05" + "0178" + "c011")).hasMessageContaining("missing template 5");
        assertThatThrownBy(() -> hashes(template + template)).hasMessageContaining("the template 5 twice");
    }

    /** The path {@code /a} has two fields, and {@code /b} has one. */
    @Test
    void valkeyWritesPathsWithTheirFields() throws IOException {
        String header = HexFormat.of().formatHex(Bytes.latin("VALKEY081"));
        String paths = "17" + "0170" + "02" + "022f61" + "02" + "0166" + "0131" + "0167" + "0132" + "022f62" + "01" + "0166" + "0133";
        assertThat(values(header + paths + END)).isEqualTo(Map.of(
                "p", List.of("/a\0\1f\0\0011", "/a\0\1g\0\0012", "/b\0\1f\0\0013")));
        assertThatThrownBy(() -> hashes(paths)).hasMessageContaining("hash whose fields expire");
    }

    /** Valkey 9 writes each field with its value and its expiry, or -1. */
    @Test
    void fieldsOfValkeyExpire() throws IOException {
        String header = HexFormat.of().formatHex(Bytes.latin("VALKEY080"));
        String hash = "16" + "0168" + "03" + "0161" + "c001" + "00e04cda8f1d0000" + "0162" + "c002" + "ff".repeat(8)
                + "0163" + "03666f6f" + "00d04cda8f1d0000";
        assertThat(values(header + hash + END)).isEqualTo(Map.of(
                "h", List.of("c", "foo", "32503679995904", "a", "1", "32503680000000", "b", "2", "0")));
        assertThatThrownBy(() -> hashes(hash)).hasMessageContaining("hash whose fields expire");
        assertThatThrownBy(() -> values(header + hash.replace("ff".repeat(8), "fe" + "ff".repeat(7)) + END))
                .hasMessageContaining("no time");
    }

    /** The element {@code a} expires at 2^48 + 1, of which a large hash or set would keep only the 1. {@code b} does not expire. */
    @Test
    void anExpiryOfAnElementIsClampedToTheLimit() throws RdbException {
        String latest = Long.toString(ElementExpiry.MS_MAX);
        String late = "0100000000000100";
        String hash = "19" + late + "1d" + "1d000000" + "0600" + "816102" + "0701" + "f4" + late + "09" + "816202" + "0801" + "0001" + "ff";
        String packedSet = "22" + late + "19" + "19000000" + "0400" + "816102" + "f4" + late + "09" + "816202" + "0001" + "ff";
        String set = "23" + late + "02" + "01" + "0161" + "00" + "0162";
        String sortedSet = "03" + "01" + "0161" + "11" + HexFormat.of().formatHex(Bytes.latin("7 281474976710657"));
        try (RdbValue fields = payload(hash); RdbValue packed = payload(packedSet); RdbValue members = payload(set);
                RdbValue scored = payload(sortedSet)) {
            MemorySegment scores = scored.bytes().segment();
            assertThat(elements(fields.bytes())).containsExactly("a", "7", latest, "b", "8", "0");
            assertThat(elements(packed.bytes())).containsExactly("a", latest, "b", "0");
            assertThat(elements(members.bytes())).containsExactly("a", latest, "b", "0");
            assertThat(PackedScore.expiryMs(scores, Listpack.next(scores, Listpack.first(0)))).isEqualTo(ElementExpiry.MS_MAX);
        }
    }

    /** An empty stream without groups. */
    private static final String STREAM = "00".repeat(10);

    /** Redis writes two counts behind the producers of a stream. Granary does not, in files of version 12. */
    @Test
    void producersHaveCountsBehindThem() throws IOException {
        String producers = "4032" + "4046" + "01" + "0170" + "01" + "0131" + "05" + "00";
        String next = "00" + "0178" + "0179";
        for (String file : List.of(
                "REDIS0014" + "1b" + producers + "0102", "REDIS0013" + "1a" + producers + "0102", "REDIS0012" + "1a" + producers)) {
            String header = HexFormat.of().formatHex(Bytes.latin(file.substring(0, 9)));
            Map<String, ValueType> types = new TreeMap<>();
            byte[] bytes = HexFormat.of().parseHex(
                    header + file.substring(9, 11) + "0173" + STREAM + file.substring(11) + next + END);
            try (RdbReader reader = new RdbReader(Bytes.trickle(bytes, 5), bytes.length, true, 16)) {
                reader.read(entry -> types.put(entry.key().text(99), entry.value().type()));
            }
            assertThat(types).as(file).isEqualTo(Map.of("s", ValueType.STREAM, "x", ValueType.STRING));
        }
        for (String payload : List.of("1b" + STREAM + producers + "0102", "1a" + STREAM + producers + "0102", "1a" + STREAM + producers)) {
            try (RdbValue value = payload(payload)) {
                assertThat(value.form()).as(payload).isEqualTo(Encoding.STREAM_IDEMPOTENT);
            }
        }
        assertThatThrownBy(() -> payload("1b" + STREAM + producers)).isInstanceOf(RdbException.class);
    }

    private static RdbValue payload(String value) throws RdbException {
        MemorySegment bytes = Layouts.nativeCopy(HexFormat.of().parseHex(value + "1100" + "00".repeat(8)));
        return DumpPayload.read(bytes, 0, bytes.byteSize(), 1000);
    }

    @Test
    void aPayloadContainsTheNamesAsWell() throws RdbException {
        String names = "0e000000" + "0200" + "816102" + "82626203" + "ff";
        String values = "0f000000" + "0300" + "0001" + "817802" + "817902" + "ff";
        for (String payload : List.of(
                "1d" + "00" + "0e" + names + "0f" + values, "1d" + "01" + "02" + "0161" + "026262" + "0f" + values,
                "1f" + "01" + "02" + "0161" + "026262" + "0178" + "0179", "1f" + "00" + "0e" + names + "0178" + "0179")) {
            try (RdbValue value = payload(payload)) {
                assertThat(elements(value.bytes())).as(payload).containsExactly("a", "x", "bb", "y");
            }
        }
    }

    private static List<String> bits(String bitmap, int length) throws IOException {
        String packed = HexFormat.of().toHexDigits((byte) (bitmap.length() / 2)) + bitmap;
        String payload = "21" + HexFormat.of().toHexDigits((byte) length) + packed;
        try (RdbValue value = payload(payload)) {
            assertThat(value.type()).isEqualTo(ValueType.BITMAP);
            MemorySegment bytes = value.bytes().segment();
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment written = DumpPayload.of(ValueType.BITMAP, Encoding.RAW, bytes, 0, value.bytes().length(), true, arena);
                assertThat(HexFormat.of().formatHex(written.toArray(Layouts.BYTE))).startsWith(payload);
            }
            return elements(value.bytes());
        }
    }

    /** The bits 0, 9 and 15 one by one, and the bits 2 to 12 as a run. */
    @Test
    void aCompressedBitmapHasItsLengthAndItsContainers() throws IOException {
        String part = "0100000000000000" + "00000000";
        String single = part + "3a300000" + "01000000" + "0000" + "0200" + "10000000" + "0000" + "0900" + "0f00";
        assertThat(bits(single, 3)).containsExactly("-1", "3", "0", "\1\0\0\11\0\17\0");
        String run = part + "3b300000" + "01" + "0000" + "0a00" + "0100" + "0200" + "0a00";
        assertThat(bits(run, 2)).containsExactly("-1", "2", "0", "\2\2\0\12\0");
        assertThat(bits("0000000000000000", 2)).containsExactly("-1", "2", "0", "\1");
        for (String damaged : List.of(
                single.replace("0900", "0000"), single + "00", single.replace("3a30", "3c30"), run.replace("0a000100", "0a000000"),
                single.substring(0, single.length() - 2), "0100000000000001")) {
            assertThatThrownBy(() -> bits(damaged, 3)).as(damaged).hasMessageContaining("compressed bitmap is damaged");
        }
        assertThatThrownBy(() -> bits(single, 1)).hasMessageContaining("compressed bitmap is damaged");
    }
}
