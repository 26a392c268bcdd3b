package io.granary.persistence.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.TextWriter;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** All encodings in which Redis and Valkey have written JSON documents. */
class JsonFormatTest {

    private static final String LONG_ID = "81";
    private static final long MODULE = 0x45e25238df912c00L;

    /** A payload with an encoding of the module type. Its checksum is 0, so it is not checked. */
    private static byte[] payload(int encoding, String fields) {
        String id = LONG_ID + HexFormat.of().toHexDigits(MODULE | encoding);
        return HexFormat.of().parseHex("07" + id + fields + "00" + "0b00" + "00".repeat(8));
    }

    private static String read(byte[] payload) throws RdbException {
        MemorySegment bytes = MemorySegment.ofBuffer(ByteBuffer.allocateDirect(payload.length).put(payload).flip());
        assertThat(DumpPayload.isIntact(bytes, 0, payload.length)).isTrue();
        try (RdbValue value = DumpPayload.read(bytes, 0, payload.length, 1000); NativeBytes text = new NativeBytes()) {
            assertThat(value.type()).isEqualTo(ValueType.JSON);
            new TextWriter(text).write(new Document().at(value.bytes()), 0);
            return new String(text.toArray(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void encoding0HasTheNodesOfTheDocument() throws RdbException {
        String object = "0220" + "0202";
        String name = "024080" + "050161";
        String numbers = "0208" + "0111" + "0204" + "0400000000000004c0";
        String array = "024040" + "0205" + numbers + "0202" + "050178" + "0210" + "050131" + "0201";
        String other = "024080" + "050162" + "0210" + "050130";
        assertThat(read(payload(0, object + name + array + other)))
                .isEqualTo("{\"a\":[17,-2.5,\"x\",true,null],\"b\":false}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0200", "0201" + "050178" + "050179"})
    void encoding2HasTheNameOfAnIndexBehindTheText(String index) throws RdbException {
        assertThat(read(payload(2, "0507" + "7b2261223a317d" + index))).isEqualTo("{\"a\":1}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "a2616101616281f6 | {\"a\":1,\"b\":[null]}",
        "831903e83903e71bffffffffffffffff | [1000,-1000,18446744073709551615]",
        "83f93e00fb3ff199999999999af5 | [1.5,1.1,true]",
        "d8404201ff | [1,255]",
        "d8484201ff | [1,-1]",
        "d8454401000080 | [1,32768]",
        "d84d4401000080 | [1,-32768]",
        "d846440000ff80 | [2164195328]",
        "d84e44ffffffff | [-1]",
        "d84748ffffffffffffffff | [18446744073709551615]",
        "d84f48ffffffffffffffff | [-1]",
        "d85442003e | [1.5]",
        "d855440000c03f | [1.5]",
        "d85648000000000000f83f | [1.5]",
        "da0001000042c03f | [1.5]"
    })
    void encoding4IsCbor(String cbor, String text) throws RdbException {
        String length = HexFormat.of().toHexDigits((byte) (cbor.length() / 2));
        assertThat(read(payload(4, "05" + length + cbor))).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "3 | 05037b227d | a JSON document is damaged: EOF while parsing a string at line 1 column 3",
        "3 | 0201 | a value of a module has an unexpected field",
        "4 | 0502810102 | there is more after a JSON document",
        "4 | 05019f | the CBOR of a JSON document is damaged",
        "4 | 0503d84041 | the CBOR of a JSON document is damaged",
        "4 | 050261ff | the CBOR of a JSON document is damaged",
        "4 | 05099bffffffffffffffff | the CBOR of a JSON document is damaged",
        "0 | 0203 | no node of a JSON document has the type 3",
        "5 | 050131 | a JSON document has the encoding 5 of a newer module"
    })
    void damagedDocumentsAreRefused(int encoding, String fields, String reason) {
        assertThatThrownBy(() -> read(payload(encoding, fields))).isInstanceOf(RdbException.class).hasMessageContaining(reason);
    }
}
