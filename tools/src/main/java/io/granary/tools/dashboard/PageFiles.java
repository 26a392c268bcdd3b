package io.granary.tools.dashboard;

import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The files of the page, which are on the class path: our own beside this class, and the chart library in its WebJar. */
final class PageFiles {

    private static final String CHARTS = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

    /** The resources by the paths under which the browser asks for them. */
    static final Map<String, String> RESOURCES = Map.ofEntries(
            Map.entry("/", "page/index.html"),
            own("page.css"), own("icon.svg"), own("main.js"), own("server.js"), own("elements.js"), own("numbers.js"),
            own("topology.js"), own("slots.js"), own("colours.js"), own("charts.js"), own("timeline.js"), own("commands.js"),
            own("keys.js"), own("sizes.js"), own("actions.js"), own("pair.js"), own("address.js"), own("storage.js"),
            own("token.js"), own("names.js"), own("value.js"), own("series.js"), own("work.js"), own("dialog.js"),
            Map.entry("/uPlot.js", CHARTS + "uPlot.iife.min.js"),
            Map.entry("/uPlot.css", CHARTS + "uPlot.min.css"));

    /** @param type the media type */
    record PageFile(String type, byte[] content) {}

    private PageFiles() {}

    private static Map.Entry<String, String> own(String name) {
        return Map.entry("/" + name, "page/" + name);
    }

    static @Nullable PageFile find(String path) throws IOException {
        String resource = RESOURCES.get(path);
        return resource == null ? null : read(resource);
    }

    private static PageFile read(String resource) throws IOException {
        try (InputStream in = Objects.requireNonNull(PageFiles.class.getResourceAsStream(resource), resource)) {
            return new PageFile(type(resource), in.readAllBytes());
        }
    }

    private static String type(String resource) {
        return switch (resource.substring(resource.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT)) {
            case "html" -> "text/html; charset=utf-8";
            case "css" -> "text/css; charset=utf-8";
            case "svg" -> "image/svg+xml";
            default -> "text/javascript; charset=utf-8";
        };
    }
}
