package io.granary.testing;

import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Starts the cluster of a test class that has {@link GranaryTest}, and passes it to the tests. */
final class GranaryExtension implements BeforeEachCallback, ParameterResolver {

    private static final ExtensionContext.Namespace STORE = ExtensionContext.Namespace.create(GranaryExtension.class);

    private static final boolean SPRING = isPresent("org.springframework.test.context.junit.jupiter.SpringExtension");

    private static boolean isPresent(String type) {
        try {
            Class.forName(type, false, GranaryExtension.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException _) {
            return false;
        }
    }

    /** JUnit closes it after the last test of the class: JUnit 6 by the second interface, and older versions by the first. */
    @SuppressWarnings("deprecation")
    private record Started(TestCluster cluster) implements ExtensionContext.Store.CloseableResource, AutoCloseable {

        @Override
        public void close() {
            cluster.close();
        }
    }

    @Override
    public void beforeEach(ExtensionContext test) {
        TestCluster cluster = cluster(test);
        cluster.repair();
        cluster.flush();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
        Class<?> type = parameter.getParameter().getType();
        return type == TestCluster.class || type == InetSocketAddress.class || type == URI.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext test) {
        TestCluster cluster = cluster(test);
        Class<?> type = parameter.getParameter().getType();
        InetSocketAddress address = cluster.addresses().getFirst();
        return type == TestCluster.class ? cluster
                : type == InetSocketAddress.class ? address
                : URI.create("redis://" + address.getAddress().getHostAddress() + ":" + address.getPort());
    }

    private static TestCluster cluster(ExtensionContext test) {
        ExtensionContext owner = annotated(test);
        Class<?> type = owner.getRequiredTestClass();
        return SPRING ? SpringContexts.cluster(type, test).orElseGet(() -> own(type, owner)) : own(type, owner);
    }

    @SuppressWarnings("deprecation") // JUnit 5 has no other method
    private static TestCluster own(Class<?> type, ExtensionContext owner) {
        GranaryTest wanted = AnnotationSupport.findAnnotation(type, GranaryTest.class).orElseThrow();
        Started started = owner.getStore(STORE).getOrComputeIfAbsent(type, _ -> new Started(TestCluster.start(wanted)), Started.class);
        return Objects.requireNonNull(started).cluster();
    }

    /** The context of the class with the annotation. A nested class uses that of the class around it. */
    private static ExtensionContext annotated(ExtensionContext test) {
        @Nullable ExtensionContext found = null;
        for (ExtensionContext each = test; each.getTestClass().isPresent(); each = each.getParent().orElseThrow()) {
            boolean same = found != null && found.getTestClass().equals(each.getTestClass());
            if (same || (found == null && AnnotationSupport.isAnnotated(each.getTestClass(), GranaryTest.class))) {
                found = each;
            }
        }
        if (found == null) {
            throw new ParameterResolutionException(test.getRequiredTestClass().getName() + " has no @GranaryTest");
        }
        return found;
    }
}
