// Runs the commands that KafkaApplication describes with sarama.
//
// Debian's sarama 1.22 does not negotiate versions, and by default uses some that Kafka 4 and Daybook do not serve.
// The comments mark where this program selects later ones.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/Shopify/sarama"
	"github.com/xdg-go/scram"
)

var (
	name    = os.Getenv("NAME")
	payload = os.Getenv("VALUE")
	brokers = strings.Split(os.Getenv("BROKERS"), ",")
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func settings() *sarama.Config {
	config := sarama.NewConfig()
	// The default is Kafka 0.8.
	config.Version = sarama.MaxVersion
	// Any retention selects version 2 of OffsetCommit.
	config.Consumer.Offsets.Retention = 7 * 24 * time.Hour
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = &tls.Config{RootCAs: x509.NewCertPool()}
	config.Net.TLS.Config.RootCAs.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("AUTHORITY"))))
	config.Net.SASL.Enable = true
	config.Net.SASL.User = name
	config.Net.SASL.Password = os.Getenv("PASSWORD")
	config.Net.SASL.Mechanism = sarama.SASLTypeSCRAMSHA256
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &login{} }
	return config
}

// sarama leaves the SCRAM exchange to its application.
type login struct{ *scram.ClientConversation }

func (l *login) Begin(user, password, actingAs string) error {
	l.ClientConversation = must(scram.SHA256.NewClient(user, password, actingAs)).NewConversation()
	return nil
}

func parse(configs string) map[string]*string {
	entries := map[string]*string{}
	for _, config := range strings.Split(configs, ",") {
		key, value, _ := strings.Cut(config, "=")
		entries[key] = &value
	}
	return entries
}

func describe(client sarama.Client) {
	// ClusterAdmin would use version 0.
	response := must(must(client.Controller()).DescribeConfigs(&sarama.DescribeConfigsRequest{
		Version:   1,
		Resources: []*sarama.ConfigResource{{Type: sarama.TopicResource, Name: name}},
	}))
	var configs []string
	for _, entry := range response.Resources[0].Configs {
		if entry.Source != sarama.SourceDefault {
			configs = append(configs, entry.Name+"="+entry.Value)
		}
	}
	sort.Strings(configs)
	check(client.RefreshMetadata(name))
	fmt.Println("topic", len(must(client.Partitions(name))), strings.Join(configs, ","))
}

// produce sends failed records again, because sarama's own retries end after 300 ms, before any failover does.
func produce(producer sarama.SyncProducer, partitions, from, to int) {
	record := func(partition int32, key sarama.Encoder) *sarama.ProducerMessage {
		return &sarama.ProducerMessage{Topic: name, Partition: partition, Key: key, Value: sarama.StringEncoder(payload)}
	}
	var pending []*sarama.ProducerMessage
	for number := from; number < to; number++ {
		pending = append(pending, record(int32(number%partitions), sarama.StringEncoder(strconv.Itoa(number))))
	}
	for len(pending) > 0 {
		failed := map[*sarama.ProducerMessage]bool{}
		if err := producer.SendMessages(pending); err != nil {
			failures := err.(sarama.ProducerErrors)
			log.Print(err, failures[0])
			for _, failure := range failures {
				failed[failure.Msg] = true
			}
			time.Sleep(time.Second)
		}
		sent := pending
		pending = nil
		for _, message := range sent {
			if failed[message] {
				pending = append(pending, record(message.Partition, message.Key))
			} else {
				fmt.Println("acknowledged", message.Partition, message.Offset, message.Key)
			}
		}
	}
}

type worker struct{}

func (worker) Setup(sarama.ConsumerGroupSession) error {
	fmt.Println("assigned")
	return nil
}

func (worker) Cleanup(sarama.ConsumerGroupSession) error {
	return nil
}

func (worker) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		event := "received"
		if string(message.Value) != payload {
			event = "damaged"
		}
		fmt.Println(event, message.Partition, message.Offset, string(message.Key))
		if message.Offset%50 == 0 {
			time.Sleep(1200 * time.Millisecond)
		}
		session.MarkMessage(message, "")
	}
	return nil
}

// consume starts a new session whenever one ends. A failed connection does not make sarama look for the coordinator.
func consume() {
	client := must(sarama.NewClient(brokers, settings()))
	group := must(sarama.NewConsumerGroupFromClient(name, client))
	for {
		if err := group.Consume(context.Background(), []string{name}, worker{}); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
			if err := client.RefreshCoordinator(name); err != nil {
				log.Print(err)
			}
		}
	}
}

func main() {
	sarama.Logger = log.Default()
	admin := must(sarama.NewClusterAdmin(brokers, settings()))
	client := must(sarama.NewClient(brokers, settings()))
	producer := must(sarama.NewSyncProducerFromClient(client))
	partitions := 0
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch words := strings.Fields(input.Text()); words[0] {
		case "create":
			partitions = must(strconv.Atoi(words[1]))
			topic := sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: 3, ConfigEntries: parse(words[2])}
			check(admin.CreateTopic(name, &topic, false))
		case "change":
			partitions = must(strconv.Atoi(words[1]))
			check(admin.AlterConfig(sarama.TopicResource, name, parse(words[2]), false))
			check(admin.CreatePartitions(name, int32(partitions), nil, false))
		case "describe":
			describe(client)
		case "produce":
			produce(producer, partitions, must(strconv.Atoi(words[1])), must(strconv.Atoi(words[2])))
		case "consume":
			go consume()
		default:
			panic(input.Text())
		}
		fmt.Println("done")
	}
}
