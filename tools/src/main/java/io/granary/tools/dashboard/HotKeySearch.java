package io.granary.tools.dashboard;

import io.granary.tools.client.Access;
import io.granary.tools.cluster.HotKeys;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Counts for some seconds which keys are the busiest, when a user asks for it. */
record HotKeySearch(Access access, Supplier<Picture> picture) implements Route {

    private static final int SECONDS = 5;
    private static final int SHOWN = 20;

    /**
     * @param name the bytes of the key in base64
     * @param time how much of a processor core its commands take, from 0 to 1
     */
    record Hot(String name, String text, String node, double time, double bytesPerSecond) {}

    record Document(int seconds, List<Hot> keys, List<String> problems) {}

    @Override
    public Document answer(Map<String, String> parameters) throws IOException {
        Picture now = picture.get();
        HotKeys found = HotKeys.measure(now.answering().stream().map(NodePicture::address).toList(), access, SECONDS);
        return new Document(SECONDS, found.keys().stream().limit(SHOWN).map(key -> new Hot(
                Key.encoded(key.name()), ReadableText.of(key.name(), false), key.node().toString(), key.time(), key.bytesPerSecond()))
                .toList(), Stream.concat(now.missingKeys().stream(), found.problems().stream()).toList());
    }
}
