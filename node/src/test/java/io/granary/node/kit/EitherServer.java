package io.granary.node.kit;

import static org.junit.platform.commons.support.HierarchyTraversalMode.TOP_DOWN;

import io.granary.slots.tier.Tier;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.AnnotationBasedArgumentsProvider;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.support.ParameterDeclarations;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Gives a parameterized test or class the {@link LiveServer.Kind kinds} of its servers. The cases with a redis-server run in
 * {@link Tier#SYSTEM}, and the others in {@link Tier#VERIFY}. A test with the tag {@code system} or {@code soak} runs all its cases in that
 * tier. If only some methods of a class have the tag {@code system}, its other methods run with Granary in both tiers.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@Tag("either")
@ArgumentsSource(EitherServer.Cases.class)
public @interface EitherServer {

    /** The cases. Each is a list of arguments with commas between them, such as {@code "REDIS, GRANARY, yes"}. */
    String[] value() default {"GRANARY", "REDIS"};

    /** The cases of the current tier. */
    final class Cases extends AnnotationBasedArgumentsProvider<EitherServer> {

        @Override
        protected Stream<Arguments> provideArguments(ParameterDeclarations parameters, ExtensionContext context, EitherServer cases) {
            return Stream.of(cases.value()).filter(each -> switch (Tier.current()) {
                case VERIFY -> !each.contains("REDIS");
                case SYSTEM -> each.contains("REDIS") || isOfSystemTier(context);
                case SOAK, ANY -> true;
            }).map(each -> Arguments.of((Object[]) each.split(", ")));
        }

        /** All methods of a parameterized class get the same cases. */
        private static boolean isOfSystemTier(ExtensionContext context) {
            return context.getTags().contains("system") || (context.getTestMethod().isEmpty()
                    && !ReflectionSupport.findMethods(context.getRequiredTestClass(), Cases::hasSystemTag, TOP_DOWN).isEmpty());
        }

        private static boolean hasSystemTag(Method method) {
            return AnnotationSupport.findRepeatableAnnotations(method, Tag.class).stream().anyMatch(tag -> tag.value().equals("system"));
        }
    }
}
