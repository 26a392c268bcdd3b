package io.granary;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The dependencies among some compiled classes. A nested class counts as a part of its top-level class. */
final class ClassDependencies {

    private final Map<String, Set<String>> direct = new HashMap<>();

    ClassDependencies(Iterable<JavaClass> classes) {
        for (JavaClass each : classes) {
            Set<String> targets = direct.computeIfAbsent(topLevel(each), _ -> new HashSet<>());
            each.getDirectDependenciesFromSelf().forEach(dependency -> targets.add(topLevel(dependency.getTargetClass())));
        }
    }

    private static String topLevel(JavaClass type) {
        return type.getBaseComponentType().getName().replaceFirst("\\$.*", "");
    }

    /** The strongly connected component of a class: the class itself, and all that it reaches and that reach it. */
    List<String> cycleOf(String name) {
        return reachableFrom(name).stream().filter(other -> reachableFrom(other).contains(name)).sorted().toList();
    }

    List<String> largestCycle() {
        return direct.keySet().stream().map(this::cycleOf).max(Comparator.comparingInt(List::size)).orElseThrow();
    }

    private Set<String> reachableFrom(String name) {
        Set<String> reached = new HashSet<>();
        Deque<String> pending = new ArrayDeque<>(List.of(name));
        while (!pending.isEmpty()) {
            String next = pending.pop();
            Set<String> targets = direct.get(next);
            if (targets != null && reached.add(next)) {
                pending.addAll(targets);
            }
        }
        return reached;
    }
}
