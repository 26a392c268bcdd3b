package io.granary.testing;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@link GranaryConnectionDetails} for Spring Boot 3, where the interface has another name. This module is compiled with Spring Boot 4, so
 * the interface is implemented at run time.
 */
final class SpringBoot3Details {

    static final String TYPE = "org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails";

    private SpringBoot3Details() {}

    static Object of(TestCluster cluster) {
        try {
            Class<?> node = Class.forName(TYPE + "$Node");
            List<Object> nodes = new ArrayList<>();
            for (InetSocketAddress address : cluster.addresses()) {
                nodes.add(node.getConstructor(String.class, int.class)
                        .newInstance(address.getAddress().getHostAddress(), address.getPort()));
            }
            Map<String, @Nullable Object> details = new HashMap<>();
            details.put("getCluster", implement(Class.forName(TYPE + "$Cluster"), Map.of("getNodes", nodes)));
            details.put("getPassword", cluster.password());
            return implement(Class.forName(TYPE), details);
        } catch (ReflectiveOperationException change) {
            throw new IllegalStateException("this version of Spring Boot has another " + TYPE, change);
        }
    }

    /** Some methods return these values. The others do what the interface says. */
    private static Object implement(Class<?> type, Map<String, ? extends @Nullable Object> values) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) ->
                values.containsKey(method.getName()) ? values.get(method.getName()) : other(self, method, arguments));
    }

    private static @Nullable Object other(Object self, Method method, Object @Nullable [] arguments) throws Throwable {
        return switch (method.getName()) {
            case "hashCode" -> System.identityHashCode(self);
            case "equals" -> arguments != null && arguments[0] == self;
            case "toString" -> "the cluster of the test";
            default -> InvocationHandler.invokeDefault(self, method, arguments);
        };
    }
}
