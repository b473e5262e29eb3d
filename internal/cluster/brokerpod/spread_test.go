package brokerpod_test

import "testing"

func TestPodsGetDefaultAntiAffinityUnlessTheirTemplateAlreadySpreadsThem(t *testing.T) {
	t.Parallel()
	const (
		constraints  = `{pod: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]}}`
		antiAffinity = `{pod: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}}}}`
		podAffinity  = `{pod: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}}}}`
	)
	for name, tc := range map[string]struct {
		ofKafka, ofPool string
		isSpread        bool
	}{
		"no template":                            {isSpread: true},
		"a pod affinity":                         {ofPool: podAffinity, isSpread: true},
		"an empty list of constraints":           {ofPool: `{pod: {topologySpreadConstraints: []}}`, isSpread: true},
		"constraints that the pool replaces":     {ofKafka: constraints, ofPool: `{pod: {tolerations: [{key: a}]}}`, isSpread: true},
		"constraints of the Kafka":               {ofKafka: constraints},
		"constraints of the pool":                {ofPool: constraints},
		"an anti-affinity":                       {ofKafka: antiAffinity},
		"an empty anti-affinity, to turn it off": {ofPool: `{pod: {affinity: {podAntiAffinity: {}}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in, _ := read(t, "plain")
			in = changed(t, in, `{spec: {kafka: {template: `+tc.ofKafka+` }}}`, `{spec: {template: `+tc.ofPool+` }}`)
			a := pod(t, in).Spec.Affinity
			if got := a != nil && a.PodAntiAffinity != nil && len(a.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution) > 0; got != tc.isSpread {
				t.Errorf("the affinity is %v", a)
			}
			if tc.ofPool == podAffinity && a.PodAffinity == nil {
				t.Error("the pod affinity of the template is lost")
			}
		})
	}
}
