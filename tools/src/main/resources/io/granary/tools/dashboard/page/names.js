// The names of types and databases for people.

const TYPES = {'ReJSON-RL': 'JSON', 'vectorset': 'vector set', 'pathhash': 'path hash', 'MBbloom--': 'Bloom filter',
  'MBbloomCF': 'cuckoo filter', 'CMSk-TYPE': 'count-min', 'TopK-TYPE': 'top-k', 'TDIS-TYPE': 't-digest', 'TSDB-TYPE': 'time series'};

export const typeName = type => TYPES[type] ?? type;

/** The database of a key; empty for database 0 of the cluster. */
export const databaseName = ({server, database}) =>
  [server && `standalone server ${server}`, database && `database ${database}`].filter(Boolean).join(', ');
