/** Recognizes databases by their images and directories. */

/** Matches an image whose repository ends with one of the names. */
export function imagesNamed(names: string): RegExp {
  return new RegExp(`(^|/)(${names.trim().split(/\s+/).join('|')})([:@]|$)`);
}

const SQL_SERVERS = 'postgres postgresql postgis pgvector timescaledb mysql mysql-server mariadb';

export const SQL_SERVER = imagesNamed(SQL_SERVERS);

/** Two containers of these must never run side by side, even if the project builds its own image of them. */
export const DATA_STORE = imagesNamed(`
  ${SQL_SERVERS} mongo mongodb redis redismod redis-stack
  valkey memcached rabbitmq elasticsearch opensearch mssql/server azure-sql-edge minio clickhouse(-server)? kafka redpanda
  zookeeper cassandra cockroach couchdb dynamodb-local etcd influxdb meilisearch nats neo4j qdrant solr typesense weaviate`);

export const DATABASE_TARGET =
  /^\/(var\/lib\/(postgresql(\/.*)?|mysql|mongodb|redis|rabbitmq|clickhouse|influxdb2?|grafana)|data\/(config)?db|bitnami\/\w+|var\/opt\/mssql)$/;
