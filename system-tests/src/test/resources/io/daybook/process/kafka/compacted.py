"""Prints the offset, timestamp, key and value of each record of a topic, up to its end offset."""
import sys

from kafka import KafkaConsumer, TopicPartition

consumer = KafkaConsumer(bootstrap_servers=sys.argv[1], max_partition_fetch_bytes=400)
partition = TopicPartition(sys.argv[2], 0)
consumer.assign([partition])
consumer.seek_to_beginning()
end = consumer.end_offsets([partition])[partition]
while consumer.position(partition) < end:
    for each in consumer.poll(1000).get(partition, []):
        print(each.offset, each.timestamp, each.key.decode(), "NULL" if each.value is None else each.value.decode())
