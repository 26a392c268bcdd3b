package io.granary.slots.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DoubleParserTest {

    private static double parse(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        return DoubleParser.parse(Layouts.nativeCopy(bytes), 0, bytes.length);
    }

    private static double parseStrictly(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        return DoubleParser.parseStrictly(Layouts.nativeCopy(bytes), 0, bytes.length);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "-0, -0.0", "1.5, 1.5", "-2e3, -2000", ".5, 0.5", "5., 5", "+1, 1", "inf, Infinity",
        "-Infinity, -Infinity", "0x10, 16", "-0x.8p1, -1", "0X1P-1, 0.5", "9007199254740993, 9007199254740992",
        "123456789012345678901234567890, 1.2345678901234568e29", "0.000000000000000001, 1e-18"})
    void aNumberIsReadAsByStrtod(String text, double value) {
        assertThat(parse(text)).isEqualTo(value);
        assertThat(parseStrictly(text)).isEqualTo(value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-", ".", "nan", "x", "1d", "1f", "1 ", "--1", "-+1", "1e", "0x", "0xg", "1..2", "infinit"})
    void whatIsNoNumberAsAWholeIsNone(String text) {
        assertThat(parse(text)).isNaN();
        assertThat(parseStrictly(text)).isNaN();
    }

    @ParameterizedTest
    @CsvSource(value = {"' 1'|1", "'1e999'|Infinity", "'-1e999'|-Infinity", "'1e-999'|0", "'\t-2'|-2"}, delimiter = '|')
    void onlyBoundsMayHaveSpaceInFrontOrExceedADouble(String text, double value) {
        assertThat(parse(text)).isEqualTo(value);
        assertThat(parseStrictly(text)).isNaN();
    }

    @Test
    void anyByteAmongLongDigitsIsReadAsInAString() {
        for (int place = 0; place < 17; place++) {
            for (char character = 0; character < 256; character++) {
                String text = new StringBuilder("9081726354091827").insert(place, character).toString();
                assertThat(Double.valueOf(parse(text))).as(text).isEqualTo(Double.valueOf(DoubleParser.parse(text)));
            }
        }
    }

    /** Rounding is hardest in the middle between two doubles, and at powers of two, where their distance changes. */
    @Test
    @Tag("system")
    void decimalsBesideTheMiddleBetweenTwoDoublesAreRoundedToTheNearerOne() {
        long seed = 4;
        Random random = new Random(seed);
        for (int i = 0; i < 50_000; i++) {
            double power = Math.scalb(1.0, random.nextInt(-8, 60));
            double value = random.nextBoolean() ? power * random.nextDouble(1, 2) : power + random.nextInt(-4, 4) * Math.ulp(power) / 2;
            BigDecimal middle = new BigDecimal(value).add(new BigDecimal(Math.ulp(value) / 2));
            RoundingMode side = random.nextBoolean() ? RoundingMode.UP : RoundingMode.DOWN;
            String text = middle.round(new MathContext(random.nextInt(16, 19), side)).toPlainString().replaceFirst("^0", "");
            assertThat(parse(text)).as("%s, seed %d", text, seed).isEqualTo(Double.parseDouble(text));
        }
    }

    @Test
    @Tag("system")
    void shortDecimalsAreRoundedAsLongOnes() {
        long seed = 3;
        Random random = new Random(seed);
        for (int i = 0; i < 100_000; i++) {
            String digits = Long.toString(random.nextLong(1L << random.nextInt(1, 60)));
            int point = random.nextInt(digits.length() + 1);
            String text = digits.substring(0, point) + "." + digits.substring(point);
            assertThat(parse(text)).as("%s, seed %d", text, seed).isEqualTo(Double.parseDouble(text));
        }
    }
}
