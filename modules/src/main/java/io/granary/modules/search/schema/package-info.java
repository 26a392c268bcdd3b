/**
 * What an index consists of: its definition, as FT.CREATE and FT.ALTER give it. A definition is stored as the arguments of these commands,
 * so that later versions read what earlier ones have written.
 */
package io.granary.modules.search.schema;
