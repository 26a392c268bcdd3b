package io.granary.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives the tests of a class a {@link TestCluster}, which all of them use one after the other. Before each test, the faults of the
 * test before are repaired and all keys are deleted.
 *
 * <p>Methods and constructors may have parameters of these types: {@link TestCluster}, {@link java.net.InetSocketAddress} for the
 * address of one node, and {@link java.net.URI} for the same address as {@code redis://127.0.0.1:port}.
 *
 * <p>If the class has a Spring context, the cluster belongs to the context: it is a bean, Spring Boot connects the application to it, and
 * all classes that share the context use it.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(GranaryExtension.class)
public @interface GranaryTest {

    /** The number of primaries. */
    int primaries() default 3;

    /** The number of replicas of each primary. */
    int replicasEach() default 1;

    /** Whether the first three nodes vote, whatever their roles. Then one or two primaries are enough for a failover. */
    boolean voters() default false;

    /** Whether the first two nodes vote together with a further node that has no data. */
    boolean witness() default false;

    /** Further arguments for every node, as on the command line. */
    String[] directives() default {};
}
