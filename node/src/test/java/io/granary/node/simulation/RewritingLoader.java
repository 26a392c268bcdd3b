package io.granary.node.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** The system class loader of the simulated JVM. It defines the classes of the class path with their {@link Edits}. */
public final class RewritingLoader extends ClassLoader {

    /** The libraries that plays use. The parent defines all other classes, so they keep the real time. */
    private static final List<String> REWRITTEN = List.of("io.granary.", "io.netty.", "org.awaitility.");

    private static final String HOOKS = RewritingLoader.class.getPackageName() + ".hooks.";

    public RewritingLoader(ClassLoader parent) {
        super(parent);
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.startsWith(HOOKS) || REWRITTEN.stream().noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : findClass(name);
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        String internal = name.replace('.', '/');
        try (InputStream file = getParent().getResourceAsStream(internal + ".class")) {
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] rewritten = Edits.apply(internal, file.readAllBytes());
            return defineClass(name, rewritten, 0, rewritten.length);
        } catch (IOException failure) {
            throw new ClassNotFoundException(name, failure);
        }
    }
}
