package io.granary.modules.search;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.vector.graph.Metric;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Merges the best documents of the two searches of FT.HYBRID: {@link Fusion}. */
final class HybridMerge {

    private HybridMerge() {}

    /**
     * Returns the documents that either search has found, with their merged scores.
     *
     * @param byText the best documents for the words, with their scores below 0
     * @param byVector the nearest documents, with their distances
     */
    static Matches of(HybridOptions options, Definition definition, List<Ranked> byText, List<Ranked> byVector) {
        DocumentSet found = new DocumentSet(0);
        byText.forEach(each -> found.add(each.document()));
        byVector.forEach(each -> found.add(each.document()));
        Scores merged = new Scores(found);
        Map<String, Scores> named = new LinkedHashMap<>();
        Scores textScores = named(named, options.textScoreName, byText);
        Scores similarities = named(named, options.similarityName, byVector);
        for (int i = 0; i < byText.size(); i++) {
            Ranked each = byText.get(i);
            textScores.add(each.document(), -each.order());
            merged.add(each.document(), options.fusion.ofText(i + 1, -each.order()));
        }
        Field field = definition.field(options.vectorField);
        boolean squares = field != null && field.vector() != null && field.vector().metric() == Metric.L2;
        for (int i = 0; i < byVector.size(); i++) {
            Ranked each = byVector.get(i);
            double similarity = squares ? 1 / (1 + each.order()) : (2 - each.order()) / 2;
            similarities.add(each.document(), similarity);
            merged.add(each.document(), options.fusion.ofVector(i + 1, similarity));
        }
        if (options.scoreName != null) {
            named.put(options.scoreName, merged);
        }
        return new Matches(found, merged, null, named);
    }

    private static Scores named(Map<String, Scores> named, @Nullable String name, List<Ranked> documents) {
        DocumentSet found = new DocumentSet(0);
        documents.forEach(each -> found.add(each.document()));
        Scores scores = new Scores(found);
        if (name != null) {
            named.put(name, scores);
        }
        return scores;
    }
}
