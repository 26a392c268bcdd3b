package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.SteppedSearch;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.slots.command.Progress;

/** A query between two of its steps. */
record Finding(ParsedQuery query, SteppedSearch search, Deadline deadline) implements Progress {

    Index index() {
        return search.index();
    }
}
