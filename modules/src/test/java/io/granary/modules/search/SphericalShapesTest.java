package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lines of a GEOSHAPE field without FLAT are the shortest ways on the globe. Each shape is in an index of either kind. */
class SphericalShapesTest {

    private final InProcess server = WithModules.server(false, 0);

    @BeforeEach
    void create() {
        server.prepare("FT.CREATE globe SCHEMA shape GEOSHAPE SPHERICAL");
        server.prepare("FT.CREATE map SCHEMA shape GEOSHAPE FLAT");
    }

    @AfterEach
    void close() {
        server.close();
    }

    private void add(String key, String shape) {
        server.prepare("HSET " + key + " shape \"" + shape + "\"");
    }

    private List<String> find(String index, String relation, String shape) {
        return server.ask("FT.SEARCH " + index + " \"@shape:[" + relation + " $s]\" NOCONTENT DIALECT 2 PARAMS 2 s \"" + shape + "\"")
                .items().stream().skip(1).map(Frame::text).toList();
    }

    private static String box(double west, double south, double east, double north) {
        return "POLYGON(" + ring(west, south, east, north) + ")";
    }

    private static String ring(double west, double south, double east, double north) {
        return "(%s %s, %s %s, %s %s, %s %s, %s %s)".formatted(west, south, east, south, east, north, west, north, west, south);
    }

    /** The box around the directions of its points has its middle far from that of the band. */
    @Test
    void aBandOverThePacificIsOnTheGlobe() {
        add("pacific", "POINT(-170 0)");
        add("atlantic", "POINT(0 0)");

        assertThat(find("globe", "WITHIN", "POLYGON((160 -5, 179 -5, -90 -5, -40 -5, -40 5, -90 5, 179 5, 160 5, 160 -5))"))
                .containsExactly("pacific");
    }

    /** Halfway, the line along 40 degrees reaches 44.1, and that along 60 degrees 63.4. */
    @Test
    void linesBendTowardsThePole() {
        add("south", "POINT(30 44)");
        add("middle", "POINT(30 44.2)");
        add("north", "POINT(30 63.4)");
        add("beyond", "POINT(30 63.5)");
        assertThat(find("globe", "WITHIN", box(0, 40, 60, 60))).containsExactly("middle", "north");
        assertThat(find("map", "WITHIN", box(0, 40, 60, 60))).containsExactly("south", "middle");
    }

    @Test
    void aPolygonMayCrossTheDateLine() {
        add("fiji", "POINT(178 -17)");
        add("tonga", "POINT(-175 -21)");
        add("namibia", "POINT(17 -20)");
        add("pacific", box(170, -30, -170, -10));
        assertThat(find("globe", "WITHIN", box(160, -40, -160, 0))).containsExactly("fiji", "tonga", "pacific");
        assertThat(find("globe", "DISJOINT", box(160, -40, -160, 0))).containsExactly("namibia");
        assertThat(find("globe", "CONTAINS", "POINT(-175 -21)")).containsExactly("tonga", "pacific");
        assertThat(find("globe", "CONTAINS", "POINT(0 20)")).isEmpty();
    }

    @Test
    void aPolygonMaySurroundAPole() {
        add("pole", "POINT(0 90)");
        add("oslo", "POINT(10.7 59.9)");
        assertThat(find("globe", "WITHIN", "POLYGON((0 70, 120 70, -120 70, 0 70))")).containsExactly("pole");
    }

    @Test
    void shapesMeetAlthoughOneReachesToTheFarSideOfTheOther() {
        add("band", "POLYGON(" + ring(-5, -20, 150, 20) + ", " + ring(20, -5, 30, 5) + ")");
        assertThat(find("globe", "INTERSECTS", box(-10, -1, 0, 1))).containsExactly("band");
        assertThat(find("globe", "INTERSECTS", box(1, -1, 2, 1))).containsExactly("band");
        assertThat(find("globe", "INTERSECTS", box(24, -1, 26, 1))).isEmpty();
        assertThat(find("globe", "INTERSECTS", box(-120, -1, -110, 1))).isEmpty();
        assertThat(find("globe", "WITHIN", box(-60, -60, 60, 60))).isEmpty();
    }

    @Test
    @Tag("system")
    void theBorderBelongsToAShapeOfAnySize() {
        for (double size = 1e-5; size < 20; size *= 3) {
            for (double west = -170; west < 150; west += 41.3) {
                String field = box(west, 47.3, west + size, 47.3 + size);
                add("field", field);
                add("corner", "POINT(" + west + " 47.3)");
                add("fence", "POINT(" + west + " " + (47.3 + size / 3) + ")");
                add("neighbour", box(west + size, 47.3 + size / 4, west + 2 * size, 47.3 + size / 2));
                assertThat(find("globe", "WITHIN", field)).as(field).containsExactlyInAnyOrder("field", "corner", "fence");
                assertThat(find("globe", "DISJOINT", field)).as(field).isEmpty();
            }
        }
    }

    /** Version 0.3.0 compared all shapes on the map. */
    @Test
    void shapesWithoutAMeaningOnTheGlobeAreComparedOnTheMap() {
        add("oslo", "POINT(10.7 59.9)");
        add("pixel", "POINT(300 200)");
        assertThat(find("globe", "WITHIN", box(-180, -90, 180, 90))).containsExactly("oslo");
        assertThat(find("globe", "WITHIN", box(-180, -85, 180, 85))).containsExactly("oslo");
        assertThat(find("globe", "WITHIN", box(0, 0, 180, 80))).containsExactly("oslo");
        assertThat(find("globe", "WITHIN", box(0, 0, 640, 480))).containsExactly("oslo", "pixel");
    }
}
