package io.granary.modules;

import io.granary.modules.bloom.BloomCommands;
import io.granary.modules.bloom.BloomTransferCommands;
import io.granary.modules.countmin.CountMinCommands;
import io.granary.modules.cuckoo.CuckooCommands;
import io.granary.modules.cuckoo.CuckooTransferCommands;
import io.granary.modules.json.JsonArrayCommands;
import io.granary.modules.json.JsonCommands;
import io.granary.modules.json.JsonNumberCommands;
import io.granary.modules.json.JsonObjectCommands;
import io.granary.modules.json.JsonReadCommands;
import io.granary.modules.json.JsonScalarCommands;
import io.granary.modules.search.AggregateCommands;
import io.granary.modules.search.DictionaryCommands;
import io.granary.modules.search.ExplainCommands;
import io.granary.modules.search.HybridCommand;
import io.granary.modules.search.IndexCommands;
import io.granary.modules.search.InfoCommand;
import io.granary.modules.search.ProfileCommand;
import io.granary.modules.search.SearchCommand;
import io.granary.modules.search.SpellCheckCommand;
import io.granary.modules.search.SynonymCommands;
import io.granary.modules.search.suggestion.SuggestionCommands;
import io.granary.modules.tdigest.TDigestCommands;
import io.granary.modules.tdigest.TDigestReadCommands;
import io.granary.modules.timeseries.RuleCommands;
import io.granary.modules.timeseries.SeriesReadCommands;
import io.granary.modules.timeseries.SeriesWriteCommands;
import io.granary.modules.topk.TopKCommands;
import io.granary.modules.vector.LoadChunkCommand;
import io.granary.modules.vector.SimilarityCommand;
import io.granary.modules.vector.VectorCommands;
import io.granary.modules.vector.VectorNameCommands;
import io.granary.modules.vector.VectorReadCommands;
import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import io.granary.slots.commands.SlotCommands;
import java.util.List;
import java.util.stream.Stream;

/** All families of commands on data: those of {@link SlotCommands}, and those of the modules. */
public final class DataCommands {

    private static final List<List<Command<SlotCall>>> OF_MODULES = List.of(
            JsonCommands.TABLE,
            JsonReadCommands.TABLE,
            JsonNumberCommands.TABLE,
            JsonScalarCommands.TABLE,
            JsonArrayCommands.TABLE,
            JsonObjectCommands.TABLE,
            BloomCommands.TABLE,
            BloomTransferCommands.TABLE,
            CuckooCommands.TABLE,
            CuckooTransferCommands.TABLE,
            CountMinCommands.TABLE,
            TopKCommands.TABLE,
            TDigestCommands.TABLE,
            TDigestReadCommands.TABLE,
            VectorCommands.TABLE,
            VectorReadCommands.TABLE,
            VectorNameCommands.TABLE,
            SimilarityCommand.TABLE,
            LoadChunkCommand.TABLE,
            LoadPartsCommand.TABLE,
            IndexCommands.TABLE,
            InfoCommand.TABLE,
            SearchCommand.TABLE,
            ProfileCommand.TABLE,
            DictionaryCommands.TABLE,
            SynonymCommands.TABLE,
            SpellCheckCommand.TABLE,
            HybridCommand.TABLE,
            SuggestionCommands.TABLE,
            ExplainCommands.TABLE,
            AggregateCommands.TABLE,
            SeriesWriteCommands.TABLE,
            SeriesReadCommands.TABLE,
            RuleCommands.TABLE);

    public static final List<List<Command<SlotCall>>> FAMILIES =
            Stream.concat(SlotCommands.FAMILIES.stream().map(family -> family.stream().map(RuleCommands::extend).toList()),
                    OF_MODULES.stream()).toList();

    private DataCommands() {}
}
