package io.granary.modules.search.shape;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ShapeTest {

    private static final String SQUARE = "POLYGON((0 0, 0 10, 10 10, 10 0, 0 0))";
    private static final String RING = "POLYGON((0 0, 0 10, 10 10, 10 0, 0 0), (3 3, 3 7, 7 7, 7 3, 3 3))";

    private static Shape shape(String text) {
        Shape shape = Shape.parse(text);
        assertThat(shape).as(text).isNotNull();
        return shape;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "POINT(5 5) | true | true | false | false",
        "POINT(0 5) | true | true | true | true",
        "POINT(11 5) | false | false | false | false",
        "POLYGON((1 1, 1 2, 2 2, 2 1, 1 1)) | true | true | true | true",
        "POLYGON((4 4, 4 6, 6 6, 6 4, 4 4)) | true | true | false | false",
        "POLYGON((1 1, 1 9, 9 9, 9 1, 1 1)) | true | true | false | true",
        "POLYGON((0 0, 0 10, 10 10, 10 0, 0 0)) | true | true | false | true",
        "POLYGON((0 0, 0 3, 10 3, 10 0)) | true | true | true | true",
        "POLYGON((5 5, 5 15, 15 15, 15 5, 5 5)) | false | true | false | true",
        "POLYGON((20 20, 20 30, 30 30, 20 20)) | false | false | false | false",
        "POLYGON((-1 -1, -1 11, 11 11, 11 -1, -1 -1)) | false | true | false | true"
    })
    void aShapeLiesToASquareAndToOneWithAHole(String text, boolean inSquare, boolean meetsSquare, boolean inRing, boolean meetsRing) {
        Shape shape = shape(text);
        assertThat(shape.isWithin(shape(SQUARE))).isEqualTo(inSquare);
        assertThat(shape.intersects(shape(SQUARE))).isEqualTo(meetsSquare);
        assertThat(shape(SQUARE).intersects(shape)).isEqualTo(meetsSquare);
        assertThat(shape.isWithin(shape(RING))).isEqualTo(inRing);
        assertThat(shape.intersects(shape(RING))).isEqualTo(meetsRing);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "POINT", "POINT(1)", "POINT(1 2, 3 4)", "POINT(1 x)", "POLYGON(1 1, 2 2, 3 3)", "POLYGON((1 1, 2 2))",
            "CIRCLE(1 1)",
        "POLYGON((1 1, 2 2, 3 1)", "POINT(1 2) x", "POINT(1e999 2)"})
    void anInvalidTextIsNoShape(String text) {
        assertThat(Shape.parse(text)).isNull();
    }

    @Test
    void aShapeHasALimitedNumberOfPoints() {
        StringJoiner points = new StringJoiner(",", "POLYGON((", "))");
        for (int i = 0; i <= Shape.POINTS_MAX; i++) {
            points.add(i + " " + i * i);
        }
        assertThat(Shape.parse(points.toString())).isNull();
    }

    static LongStream seeds() {
        return LongStream.range(1, 200);
    }

    /** Triangles, of which a grid of points tells how they lie. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void pointsOfShapesAgreeWithTheRelation(long seed) {
        Random random = new Random(seed);
        Shape one = triangle(random, 6);
        Shape other = triangle(random, 12);
        boolean common = false;
        boolean outside = false;
        for (double x = 0; x <= 12; x += 0.25) {
            for (double y = 0; y <= 12; y += 0.25) {
                Shape point = shape("POINT(" + x + " " + y + ")");
                boolean inOne = point.isWithin(one);
                common |= inOne && point.isWithin(other);
                outside |= inOne && !point.isWithin(other);
            }
        }
        String what = "seed " + seed + ": " + java.util.Arrays.toString(one.rings().getFirst())
                + java.util.Arrays.toString(other.rings().getFirst());
        assertThat(one.intersects(other)).as(what).isEqualTo(other.intersects(one));
        if (common) {
            assertThat(one.intersects(other)).as(what).isTrue();
        }
        // the corners are on the grid, and both shapes are convex
        assertThat(one.isWithin(other)).as(what).isEqualTo(!outside);
    }

    private static Shape triangle(Random random, int size) {
        while (true) {
            int[] c = random.ints(6, 0, size + 1).toArray();
            if ((c[2] - c[0]) * (c[5] - c[1]) != (c[3] - c[1]) * (c[4] - c[0])) {
                return shape("POLYGON((%d %d, %d %d, %d %d))".formatted(c[0], c[1], c[2], c[3], c[4], c[5]));
            }
        }
    }
}
