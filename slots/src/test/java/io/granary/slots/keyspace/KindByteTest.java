package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KindByteTest {

    @Test
    void theReleasedTypesKeepTheirBytes() {
        for (int type = 0; type < 16; type++) {
            for (Encoding encoding : Encoding.values()) {
                int kind = KindByte.of(type, encoding.code);
                assertThat(kind).isEqualTo(type + 16 * encoding.code);
                assertThat(KindByte.type(kind)).isEqualTo(type);
                assertThat(KindByte.encoding(kind)).isEqualTo(encoding.code);
                assertThat(KindByte.isString(kind)).isEqualTo(type == ValueType.STRING.code);
            }
        }
    }

    /** Slot moves use 0xF2 and 0xF3 for sets. */
    @Test
    void eachFurtherTypeHasAByteOfItsOwn() {
        for (int type = 16; type < KindByte.TYPES; type++) {
            int kind = KindByte.of(type, Encoding.LISTPACK.code);
            assertThat(kind).isBetween(0xF4, 0xFF);
            assertThat(KindByte.type(kind)).isEqualTo(type);
            assertThat(KindByte.encoding(kind)).isEqualTo(Encoding.RAW.code);
            assertThat(KindByte.isString(kind)).isFalse();
        }
    }

    @Test
    void theCodeOfATypeIsItsPosition() {
        assertThat(ValueType.values()).hasSizeLessThanOrEqualTo(KindByte.TYPES).allMatch(type -> type.code == type.ordinal());
    }
}
