package io.granary.testing;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Gives the Spring context of a test with {@link GranaryTest} a cluster. Spring finds this class in {@code spring.factories}. */
final class SpringClusterFactory implements ContextCustomizerFactory {

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
        GranaryTest wanted = TestContextAnnotationUtils.findMergedAnnotation(test, GranaryTest.class);
        return wanted == null ? null : new SpringCluster(wanted);
    }
}
