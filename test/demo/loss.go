package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// The topic payments has the records of six days, and the group billing has read those of the first four.
const (
	paymentsTopic = "payments"
	paymentsDays  = 6
	billedDays    = 4
	paymentsADay  = 3000
)

// predictLoss validates a manifest that keeps the payments for one day.
func (d *demo) predictLoss(ctx context.Context) error {
	d.chapter("A valid manifest would delete records, and Sluice says how many")
	if err := d.writePayments(ctx); err != nil {
		return err
	}
	manifest, err := manifests.ReadFile("manifests/payments.yaml")
	if err != nil {
		return err
	}
	d.say("The topic %s has the records of %d days. Its new manifest sets retention.ms to one day.", paymentsTopic, paymentsDays)
	const args = "validate payments.yaml --kube-context sluice --cluster " + cluster + " -n " + namespace
	d.command("sluice %s", args)
	out, err := d.sluice(ctx, args, func(cmd *exec.Cmd) ([]byte, error) {
		if err := os.WriteFile(filepath.Join(cmd.Dir, "payments.yaml"), manifest, 0o600); err != nil {
			return nil, err
		}
		return cmd.Output()
	})
	if d.answer(string(out)); err != nil {
		return err
	}
	old, unread := words.Number((paymentsDays-1)*paymentsADay), words.Number((paymentsDays-1-billedDays)*paymentsADay)
	counted := strings.Contains(string(out), " "+old+" ") && strings.Contains(string(out), " "+unread+" ")
	return errors.Join(d.check(counted, "%s records are older than a day, and %s of these are unread", old, unread), deleteTopic(ctx, paymentsTopic))
}

func (d *demo) writePayments(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := kafka.CreateAssigned(ctx, []string{bootstrap}, paymentsTopic, [][]int32{{0, 1, 2}}); err != nil {
		return err
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MetadataMinAge(checkInterval), kgo.UnknownTopicRetries(-1))
	if err != nil {
		return err
	}
	defer producer.Close()
	records, value := make([]*kgo.Record, paymentsDays*paymentsADay), make([]byte, 500)
	for i := range records {
		age := time.Duration(paymentsDays-i/paymentsADay)*24*time.Hour - 12*time.Hour
		records[i] = &kgo.Record{Topic: paymentsTopic, Value: value, Timestamp: time.Now().Add(-age)}
	}
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	billed := kadm.Offsets{}
	billed.AddOffset(paymentsTopic, 0, billedDays*paymentsADay, -1)
	return d.await(ctx, func(ctx context.Context) error {
		return kadm.NewClient(producer).CommitAllOffsets(ctx, "billing", billed)
	})
}
