import static java.util.stream.Collectors.joining;

import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Prints each test method that JUnit discovers in the modules. The arguments are tag expressions. A line has these fields, with tabs
 * between them: the module, the class that a runner must select, the method, its tags, and each expression that selects it.
 */
void main(String[] expressions) throws IOException {
    Map<String, PostDiscoveryFilter> filters = new LinkedHashMap<>();
    for (String expression : expressions) {
        filters.put(expression, TagFilter.includeTags(expression));
    }
    try (Stream<Path> directories = Files.list(Path.of(""))) {
        for (Path module : directories.filter(each -> Files.isDirectory(each.resolve("src/test/java"))).sorted().toList()) {
            // Only a filter sees the descriptors, which the tag filters need.
            PostDiscoveryFilter printer = test -> {
                print(module, test, filters);
                return FilterResult.included(null);
            };
            LauncherFactory.create().discover(LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectClasspathRoots(Set.of(module.resolve("target/test-classes"))))
                    .filters(EngineFilter.includeEngines("junit-jupiter"), printer).build());
        }
    }
}

void print(Path module, TestDescriptor test, Map<String, PostDiscoveryFilter> filters) {
    if (!(test.getSource().orElse(null) instanceof MethodSource method)) {
        return;
    }
    // The first segment is the engine.
    String outermost = test.getUniqueId().getSegments().get(1).getValue();
    // tools/test leaves the classes of removed sources behind.
    if (Files.exists(module.resolve("src/test/java", outermost.split("\\$")[0].replace('.', '/') + ".java"))) {
        String tags = test.getTags().stream().map(TestTag::getName).sorted().collect(joining(" "));
        Stream<String> selecting = filters.keySet().stream().filter(expression -> filters.get(expression).apply(test).included());
        IO.println(Stream.concat(Stream.of(module.toString(), outermost, method.getMethodName(), tags), selecting).collect(joining("\t")));
    }
}
