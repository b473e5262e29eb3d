package dev.sluice.test;

import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Runs a broker, and tells each connection to a port on loopback some of its MBeans. Java's own
 * agent for JMX listens on a second port, and each reading would have to start a JVM.
 */
public class Counters {
    public static void main(String[] args) throws Exception {
        ServerSocket server = new ServerSocket(Integer.getInteger("counters.port"), 0, InetAddress.getByName("127.0.0.1"));
        Thread thread = new Thread(() -> serve(server), "counters");
        thread.setDaemon(true);
        thread.start();
        Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object) args);
    }

    private static void serve(ServerSocket server) {
        while (true) {
            try (Socket socket = server.accept()) {
                String line = count("BytesIn") + " " + count("BytesOut") + " " + count("ReplicationBytesIn") + " "
                    + count("ReplicationBytesOut") + " " + read("java.lang:type=OperatingSystem", "ProcessCpuTime") + "\n";
                socket.getOutputStream().write(line.getBytes());
            } catch (Exception e) {
                e.printStackTrace();
            }
        }
    }

    private static Object count(String name) throws JMException {
        return read("kafka.server:type=BrokerTopicMetrics,name=" + name + "PerSec", "Count");
    }

    private static Object read(String bean, String attribute) throws JMException {
        return ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(bean), attribute);
    }
}
