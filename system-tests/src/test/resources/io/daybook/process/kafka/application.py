"""Runs the commands that KafkaApplication describes with librdkafka."""
import os
import sys
import threading
import time

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

NAME = os.environ["NAME"]
VALUE = os.environ["VALUE"].encode()
CONNECTION = {
    "bootstrap.servers": os.environ["BROKERS"],
    "security.protocol": "SASL_SSL",
    "ssl.ca.location": os.environ["AUTHORITY"],
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": os.environ["NAME"],
    "sasl.password": os.environ["PASSWORD"],
}


def report(*words):
    # A single write keeps the lines of different threads apart.
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def report_record(event, record):
    if record.error():
        report("failed", record.error())
    else:
        report(event, record.partition(), record.offset(), record.key().decode())


def result(futures):
    (future,) = futures.values()
    return future.result()


def parse(configs):
    return dict(config.split("=") for config in configs.split(","))


class Application:
    def __init__(self):
        self.admin = AdminClient(CONNECTION)
        self.producer = Producer(CONNECTION)
        self.partitions = 0

    def create(self, count, configs):
        self.partitions = int(count)
        result(self.admin.create_topics([NewTopic(NAME, self.partitions, 3, config=parse(configs))]))

    def change(self, count, configs):
        self.partitions = int(count)
        result(self.admin.alter_configs([ConfigResource("topic", NAME, set_config=parse(configs))]))
        result(self.admin.create_partitions([NewPartitions(NAME, self.partitions)]))

    def describe(self):
        entries = result(self.admin.describe_configs([ConfigResource("topic", NAME)])).values()
        configs = sorted(f"{entry.name}={entry.value}" for entry in entries if not entry.is_default)
        report("topic", len(self.admin.list_topics(NAME).topics[NAME].partitions), ",".join(configs))

    def produce(self, start, end):
        for number in range(int(start), int(end)):
            self.producer.produce(
                NAME,
                VALUE,
                str(number),
                number % self.partitions,
                on_delivery=lambda _, record: report_record("acknowledged", record),
            )
        self.producer.flush()

    def consume(self):
        threading.Thread(target=work, daemon=True).start()


def work():
    consumer = Consumer({**CONNECTION, "group.id": NAME, "auto.offset.reset": "earliest"})
    consumer.subscribe([NAME], on_assign=lambda *_: report("assigned"))
    while True:
        for record in consumer.consume(500, 0.5):
            report_record("received" if record.value() == VALUE else "damaged", record)
        time.sleep(1.2)


application = Application()
for line in sys.stdin:
    command, *arguments = line.split()
    getattr(application, command)(*arguments)
    report("done")
