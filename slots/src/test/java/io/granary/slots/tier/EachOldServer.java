package io.granary.slots.tier;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.AnnotationBasedArgumentsProvider;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * A test of a cluster that follows another server. Its parameter is an enum of such servers, and {@link Tier#SOAK} plays the test with each
 * of them. The system property {@code granary.old-server} chooses some, such as {@code REDIS_8,VALKEY_9}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@Tag("each-server")
@ParameterizedTest(allowZeroInvocations = true)
@ArgumentsSource(EachOldServer.Cases.class)
public @interface EachOldServer {

    /** The servers of the other tiers. */
    String[] usually() default "REDIS_7";

    /** The servers that lack what the test is about. */
    String[] except() default {};

    /** The servers of the current tier. */
    final class Cases extends AnnotationBasedArgumentsProvider<EachOldServer> {

        @Override
        protected Stream<Arguments> provideArguments(ParameterDeclarations parameters, ExtensionContext context, EachOldServer test) {
            String chosen = System.getProperty("granary.old-server");
            List<String> names = List.of(chosen == null ? test.usually() : chosen.split(","));
            boolean all = chosen == null && Tier.current() == Tier.SOAK;
            return Stream.of(context.getRequiredTestMethod().getParameterTypes()[0].getEnumConstants())
                    .filter(server -> (all || names.contains(server.toString())) && !List.of(test.except()).contains(server.toString()))
                    .map(Arguments::of);
        }
    }
}
