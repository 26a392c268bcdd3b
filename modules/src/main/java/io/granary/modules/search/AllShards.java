package io.granary.modules.search;

import io.granary.resp.Frame;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.util.List;

/** The shards of a cluster, for the node that merges the reply to one request of a client. The methods wait for other nodes. */
public interface AllShards {

    int count();

    /** The same shards, which also get a text that lets them send less. Nodes of version 0.7.0 do not get it. */
    AllShards within(String scope);

    /** The heap for searches on this node. */
    HeapShare share();

    /**
     * Returns what the shards find for the client's request.
     *
     * @param options are added to the request
     * @param memory takes the heap for the replies
     */
    List<Frame> search(List<String> options, RowMemory memory);

    /** As {@link #search}, for another request. */
    List<Frame> ask(List<String> request, RowMemory memory);
}
