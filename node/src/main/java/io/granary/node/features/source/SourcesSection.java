package io.granary.node.features.source;

import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;

/** {@code # Sources}: a line for each source of the node. It is shown by default if there is any. */
final class SourcesSection implements InfoSection {

    private final KeySources sources;

    SourcesSection(KeySources sources) {
        this.sources = sources;
    }

    @Override
    public String heading() {
        return "Sources";
    }

    @Override
    public boolean shownByDefault() {
        return sources.any();
    }

    @Override
    public boolean shownWithAll() {
        return sources.any();
    }

    @Override
    public void write(InfoWriter out) {
        sources.all().forEach(source -> out.parts("source_" + source.definition().name(), source.figures()));
    }
}
