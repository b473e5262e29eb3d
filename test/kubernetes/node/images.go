//go:build linux

package main

import (
	"path/filepath"

	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

const pauseImage = registry + "/pause:1"

// kafkaVersions are the versions whose images the registry serves.
var kafkaVersions = []string{testkafka.DefaultVersion, testkafka.NextVersion}

// layOutImages makes the layers of the images. Kafka's own has BusyBox, Java 21 and a user with a name, too,
// but musl in place of glibc.
func (n *node) layOutImages(tools string) {
	n.mkdir("shell/bin", "shell/tmp", "kafka/opt/java")
	n.run("chmod", "1777", "shell/tmp")
	n.run("cp", filepath.Join(tools, "debian/bin/busybox"), "shell/bin")
	n.run("chroot", "shell", "/bin/busybox", "--install", "-s", "/bin")
	n.run("tar", "--create", "--gzip", "--file", "shell.tgz", "--directory", "shell", ".")

	for _, part := range []string{"bin", "conf", "lib"} {
		n.run("cp", "--archive", filepath.Join(tools, "java/lib/jvm", part), "kafka/opt/java")
	}
	n.run("cp", "--dereference", "--parents", "/lib64/ld-linux-x86-64.so.2", "kafka")
	for _, library := range []string{"c.so.6", "m.so.6", "z.so.1", "dl.so.2", "rt.so.1", "pthread.so.0", "gcc_s.so.1", "stdc++.so.6"} {
		n.run("cp", "--dereference", "--parents", "/lib/x86_64-linux-gnu/lib"+library, "kafka")
	}
	n.write("kafka/etc/passwd", "appuser:x:1000:1000::/tmp:/bin/sh\n")
	n.run("chmod", "--recursive", "a+rX", "kafka")
	n.run("tar", "--create", "--use-compress-program", "gzip -1", "--exclude", "src.zip", "--file", "kafka.tgz", "--directory", "kafka", ".")
}

// layOutJars makes the only layer that differs between the images of Kafka.
func (n *node) layOutJars(version, jars string) {
	layer := "jars-" + version
	n.mkdir(layer+"/opt/kafka/libs", layer+"/opt/kafka/bin")
	n.do(func() error { return testkafka.WriteTools(n.path(layer+"/opt/kafka/bin"), "/opt/kafka/libs") })
	n.run("cp", "--recursive", "--dereference", jars+"/.", layer+"/opt/kafka/libs")
	n.run("chmod", "--recursive", "a+rX", layer)
	n.run("tar", "--create", "--use-compress-program", "gzip -1", "--file", layer+".tgz", "--directory", layer, ".")
}

func (n *node) pushImages() {
	const platform = "--set-platform=linux/amd64"
	n.run("crane", "append", "--new_layer=shell.tgz", "--new_tag="+pauseImage)
	n.run("crane", "mutate", pauseImage, platform, "--user=65535", "--entrypoint=/bin/sleep,infinity")
	for _, version := range kafkaVersions {
		kafka := registry + "/" + testkafka.ImageName(version)
		n.run("crane", "append", "--new_layer=shell.tgz,kafka.tgz,jars-"+version+".tgz", "--new_tag="+kafka)
		n.run("crane", "mutate", kafka, platform, "--user=appuser", "--env=PATH=/opt/java/bin:/bin")
	}
}
