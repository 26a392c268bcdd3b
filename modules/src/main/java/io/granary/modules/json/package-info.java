/**
 * JSON documents: the value of a key, and the commands of Redis's JSON module (redis_json/src/commands.rs).
 *
 * <p>{@link io.granary.modules.json.JsonValue} connects a key with its document. The binary form of documents is in {@code
 * document}, paths are in {@code path}. {@link io.granary.modules.json.JsonCommands} has the commands on values of any type, and the other
 * tables those on arrays, numbers, objects and so on. A command finds values with a path, and changes them from the last to the first. This
 * package must not know how a document is written to files.
 */
package io.granary.modules.json;
