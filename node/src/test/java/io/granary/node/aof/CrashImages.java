package io.granary.node.aof;

import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A disk that notes after each operation what a crash could leave of its files. Such an <i>image</i> has the content of each file by its
 * name. Content is durable after a sync of the file, and a name after a sync of its directory. For the simulator only: it takes no lock.
 */
final class CrashImages {

    private static final class File {
        String content = "";
        String durable = "";

        String torn() {
            return content.startsWith(durable) ? content.substring(0, (durable.length() + content.length()) / 2) : "";
        }
    }

    private final Path folder;
    private final Disk files = new FileDisk();
    private final Map<Path, File> names = new TreeMap<>();
    private final Map<Path, File> durableNames = new TreeMap<>();
    private final Set<Path> unsyncedDirectories = new HashSet<>();
    private final Map<Map<Path, String>, Long> images = new LinkedHashMap<>();
    private long promised;
    private boolean killed;
    private boolean refusesAppends;

    CrashImages(Path folder) {
        this.folder = folder;
    }

    /** The disk for a new process. */
    Disk disk() {
        killed = false;
        return proxy(Disk.class, this::onDisk);
    }

    /** The process ends: nothing more reaches the files. */
    void kill() {
        killed = true;
    }

    /** Sets whether writes to incremental files fail. */
    void refuseAppends(boolean on) {
        refusesAppends = on;
    }

    /** The node has promised that so many writes are on disk. */
    void promise(long writes) {
        promised = writes;
        noteImages();
    }

    /** Each image, with the number of writes that were promised while a crash could still leave it. */
    Map<Map<Path, String>, Long> images() {
        return images;
    }

    private interface Operation {
        Object run(Method method, Object[] arguments) throws Throwable;
    }

    private <T> T proxy(Class<T> type, Operation operation) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
            if (killed && method.getExceptionTypes().length > 0 && !method.getName().equals("close")) {
                throw new IOException("the process has ended");
            }
            try {
                return operation.run(method, arguments);
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            } finally {
                noteImages();
            }
        }));
    }

    private Object onDisk(Method method, Object[] arguments) throws ReflectiveOperationException, IOException {
        Path path = (Path) arguments[0];
        // a sync covers only what was there when it began
        Map<Path, File> namesBefore = Map.copyOf(names);
        String contentBefore = names.containsKey(path) ? names.get(path).content : "";
        boolean existed = Files.exists(path);
        Object result = method.invoke(files, arguments);
        switch (method.getName()) {
            case "write", "create", "append" -> names.computeIfAbsent(path, _ -> new File()).content = read(path);
            case "sync" -> namesBefore.get(path).durable = contentBefore;
            case "move" -> names.put((Path) arguments[1], names.remove(path));
            case "delete" -> names.remove(path);
            case "createDirectory" -> unsyncedDirectories.addAll(existed ? Set.of() : Set.of(path));
            case "syncDirectory" -> {
                unsyncedDirectories.removeIf(each -> path.equals(each.getParent()));
                durableNames.keySet().removeIf(each -> path.equals(each.getParent()));
                namesBefore.keySet().stream().filter(each -> path.equals(each.getParent()))
                        .forEach(each -> durableNames.put(each, namesBefore.get(each)));
            }
            default -> {
                // changes nothing
            }
        }
        return result instanceof Disk.OpenFile open ? follow(open, path) : result;
    }

    private Disk.OpenFile follow(Disk.OpenFile open, Path path) {
        File file = names.get(path);
        return proxy(Disk.OpenFile.class, (method, arguments) -> {
            if (refusesAppends && method.getName().equals("write") && path.toString().endsWith(".incr.aof")) {
                throw new IOException("No space left on device");
            }
            String before = file.content;
            Object result = method.invoke(open, arguments);
            if (method.getName().equals("sync")) {
                file.durable = before;
            } else if (names.get(path) == file) {
                file.content = read(path);
            }
            return result;
        });
    }

    private static String read(Path path) throws IOException {
        return Files.readString(path, StandardCharsets.ISO_8859_1);
    }

    private void noteImages() {
        Map<Path, File> reachable = new TreeMap<>(durableNames);
        reachable.keySet().removeIf(each -> unsyncedDirectories.contains(each.getParent()));
        note(reachable, file -> file.durable);
        note(reachable, file -> file.content);
        note(names, file -> file.durable);
        note(names, File::torn);
    }

    /** Leaves out temporary files, which no node reads. So there are fewer different images. */
    private void note(Map<Path, File> left, Function<File, String> content) {
        Map<Path, String> image = new TreeMap<>();
        left.forEach((path, file) -> image.put(folder.relativize(path), content.apply(file)));
        image.keySet().removeIf(path -> path.getFileName().toString().startsWith("temp-"));
        images.put(image, promised);
    }
}
