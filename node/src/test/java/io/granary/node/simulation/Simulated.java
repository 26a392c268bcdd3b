package io.granary.node.simulation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A test that runs in the simulated JVM, once for each seed, on a new instance of its class. {@code @BeforeEach}, {@code @AfterEach} and
 * {@code @TempDir} work there, but no other extension of JUnit, and no {@code @BeforeAll}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Test
@Tag(SimulationSuites.TAG)
@Tag("seeded")
@ExtendWith(SeedRun.class)
public @interface Simulated {

    /** How many seeds a build plays. {@code soak} plays more, and {@code -Dgranary.seeds} any number. */
    int seeds() default 1;
}
