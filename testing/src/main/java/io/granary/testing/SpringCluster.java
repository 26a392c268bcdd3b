package io.granary.testing;

import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.ClassUtils;

/**
 * The cluster of a Spring context: a bean, and another one that connects Spring Boot to it. The cluster ends with the context. Spring uses
 * the same context for all test classes that want the same, so they share the cluster, too. Beans of the test go before these.
 */
record SpringCluster(GranaryTest wanted) implements ContextCustomizer {

    private static final String CLUSTER = "granaryTestCluster";
    private static final String DETAILS = "granaryConnectionDetails";

    /** Since Spring Boot 4. */
    private static final String DATA_REDIS_DETAILS = "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails";

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
        registry.registerBeanDefinition(CLUSTER, bean(TestCluster.class, () -> TestCluster.start(wanted)));
        ClassLoader loader = context.getClassLoader();
        if (ClassUtils.isPresent(DATA_REDIS_DETAILS, loader)) {
            register(registry, beans, GranaryConnectionDetails.class, GranaryConnectionDetails::new);
        } else if (ClassUtils.isPresent(SpringBoot3Details.TYPE, loader)) {
            register(registry, beans, ClassUtils.resolveClassName(SpringBoot3Details.TYPE, loader), SpringBoot3Details::of);
        }
    }

    private static void register(
            BeanDefinitionRegistry registry, ConfigurableListableBeanFactory beans, Class<?> type, Function<TestCluster, Object> details) {
        registry.registerBeanDefinition(DETAILS, bean(type, () -> details.apply(beans.getBean(TestCluster.class))));
    }

    private static RootBeanDefinition bean(Class<?> type, Supplier<?> made) {
        RootBeanDefinition bean = new RootBeanDefinition();
        bean.setBeanClass(type);
        bean.setInstanceSupplier(made);
        bean.setDestroyMethodName(AbstractBeanDefinition.INFER_METHOD);
        bean.setFallback(true);
        return bean;
    }
}
