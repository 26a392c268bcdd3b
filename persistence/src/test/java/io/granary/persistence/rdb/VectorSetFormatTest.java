package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Vector sets as Redis writes them: each field has its form (2 for a number, 5 for a string) before it. */
class VectorSetFormatTest {

    private static final String FOOTER = "0b00" + "00".repeat(8);

    /** Two dimensions, two elements, floats and M 16, no attributes. */
    private static final String HEADER = "0202" + "0202" + "025000" + "0200";

    /** The vectors 1 0 and 0 1. */
    private static final String EAST = "0508" + "0000803f" + "00000000";

    private static final String NORTH = "0508" + "00000000" + "0000803f";

    /** The length of a vector before it was stored. */
    private static final String LENGTH_1 = "02803f800000";

    private static String type() {
        return "0781" + HexFormat.of().toHexDigits(ModuleData.id("vectorset", 0));
    }

    private static RdbValue read(String value) throws RdbException {
        MemorySegment bytes = Layouts.nativeCopy(HexFormat.of().parseHex(type() + value + FOOTER));
        return DumpPayload.read(bytes, 0, bytes.byteSize(), 1000);
    }

    /** What DUMP returns for a value, without the version and the checksum. */
    private static String written(NativeBytes value) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment payload = DumpPayload.of(ValueType.VECTOR_SET, Encoding.RAW, value.segment(), 0, value.length(), true, arena);
            return HexFormat.of().formatHex(payload.asSlice(0, payload.byteSize() - DumpPayload.FOOTER_BYTES).toArray(Layouts.BYTE));
        }
    }

    /** An element in layer 0 with one link. */
    private static String element(String name, String vector, int id, int linked) {
        HexFormat hex = HexFormat.of();
        return "0501" + name + vector + "0206" + "02" + hex.toHexDigits((byte) id) + "0200" + "0201" + "0220" + "02"
                + hex.toHexDigits((byte) linked) + LENGTH_1;
    }

    /** Redis begins with the newest element, and the IDs of removed ones are missing. */
    @Test
    void anElementMayHaveAnyId() throws RdbException {
        String value = HEADER + element("61", EAST, 9, 4) + element("62", NORTH, 4, 9) + "00";
        try (RdbValue read = read(value)) {
            assertThat(read.type()).isEqualTo(ValueType.VECTOR_SET);
            assertThat(written(read.bytes())).isEqualTo(type() + value);
        }
    }

    /** The farthest neighbour and its distance follow the links. Redis computes them if they are missing. */
    @Test
    void theFarthestNeighbourIsNotKept() throws RdbException {
        String newer = element("61", EAST, 1, 2).replace("02060201" + "0200", "02070201" + "0280" + "01000000")
                .replace(LENGTH_1, "0200" + LENGTH_1);
        try (RdbValue read = read(HEADER + newer + element("62", NORTH, 2, 1) + "00")) {
            assertThat(written(read.bytes())).isEqualTo(
                    type() + HEADER + element("61", EAST, 1, 2) + element("62", NORTH, 2, 1) + "00");
        }
    }

    /** A number has one, two, five or nine bytes. Any of them may be the last one that has arrived. */
    @Test
    void theFieldsOfAnElementMayArriveInParts() throws IOException {
        long[] ids = {5, 300, 70_000, 5_000_000_000L};
        StringBuilder value = new StringBuilder("0202" + "0204" + "025000" + "0200");
        for (long id : ids) {
            value.append("0501").append("%02x".formatted('a' + id % 7)).append(EAST)
                    .append("0208").append(number(id)).append("0200" + "0203" + "0220");
            for (long other : ids) {
                value.append(other == id ? "" : number(other));
            }
            value.append(LENGTH_1);
        }
        byte[] bytes = HexFormat.of().parseHex(value + "00");
        byte[] whole = records(bytes, bytes.length);
        for (int part = 1; part < bytes.length; part++) {
            assertThat(records(bytes, part)).as("parts of %d bytes", part).isEqualTo(whole);
        }
    }

    private static String number(long value) {
        return value < 64 ? "02%02x".formatted(value) : value < 1 << 14 ? "02%04x".formatted(1 << 14 | value)
                : value < 1L << Integer.SIZE ? "0280%08x".formatted(value) : "0281%016x".formatted(value);
    }

    /** The records of a vector set whose bytes arrive in parts of some length. */
    private static byte[] records(byte[] bytes, int part) throws IOException {
        ReadableByteChannel source = Channels.newChannel(new ByteArrayInputStream(bytes) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, part));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        });
        try (RdbInput in = new RdbInput(source, bytes.length); NativeBytes records = new NativeBytes()) {
            ListpackBuilder builder = new ListpackBuilder(records);
            RdbEntries entries = VectorSetReader.begin(0, in);
            for (long i = 0; i < entries.count(); i++) {
                entries.reader().next(builder);
            }
            builder.end();
            return records.toArray();
        }
    }

    @Test
    void aLinkThatGoesOnlyOneWayIsRefused() {
        assertThatThrownBy(() -> read(HEADER + element("61", EAST, 1, 2) + element("62", NORTH, 2, 3) + "00").close())
                .isInstanceOf(RdbException.class).hasMessageContaining("the links between the elements of a vector set are damaged");
        assertThatThrownBy(() -> read(HEADER + element("61", EAST, 1, 1) + element("62", NORTH, 2, 1) + "00").close())
                .isInstanceOf(RdbException.class).hasMessageContaining("a link to itself");
    }

    @ParameterizedTest
    @CsvSource({
        "0200 0202 025000 0200, 0 cannot be the dimension of a vector set",
        "0202 0202 025003 0200, no vector set has the settings 4099",
        "0202 0202 025000 0201 0201, 1 cannot be the dimension before a projection",
        "0202 0202 025000 0201 0202 050101, the projection of a vector set has a wrong length",
        "0202 0202 025000 0200 050161 050101, a vector of a vector set has a wrong length",
        "0202 0202 025000 0200 050161 0508000000000000803f 0204 0201 0200 02800000ffff 02800000ffff, 65535 cannot be the number of links",
        "0202 0202 025000 0200 050161 0508000000000000803f 028001000000, 16777216 cannot be the number of fields",
        "0202 0202 025000 0200 050161 0508000000000000803f 0204 0201 0200 0201 0220, 1 cannot be the number of links",
        "0202 0202 025000 0200 050161 0508000000000000803f 0204 0201 0200 0200 0220, an element of a vector set has only 4 fields",
        "0202 0202 025000 0200 050161 0508000000000000803f 0206 0201 0200 0200 0220 0200 0200, has 6 fields instead of 5",
        "0202 0202 025000 0200 050161 0508000000000000803f 0206 0201 0200 0200 0420, a value of a module has an unexpected field"
    })
    void aDamagedValueIsRefused(String value, String reason) {
        assertThatThrownBy(() -> read(value.replace(" ", "") + "00".repeat(8)).close())
                .isInstanceOf(RdbException.class).hasMessageContaining(reason);
    }
}
