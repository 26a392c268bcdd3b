package io.granary.node.simulation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A {@link Simulated} test with many cases of one seed. Its first play is a recording, which ends with {@link Simulation#offerCases}. Each
 * further play has a {@link Simulation#chosenCase}, and equals the recording until the test acts on this case.
 *
 * <p>The tiers verify and system play fixed samples of the cases, and soak plays all. {@link SweepRun} has the properties.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Test
@Tag(SimulationSuites.TAG)
@Tag("seeded")
@Tag("either")
@Tag("swept")
@ExtendWith(SweepRun.class)
public @interface Swept {

    /** The size of the sample in the tier verify. */
    int cases() default 1;

    /** How many consecutive seeds are recorded beyond the tier verify. With two, the seed can choose between both kinds of voters. */
    int seeds() default 2;
}
