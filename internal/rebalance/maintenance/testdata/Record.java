import java.nio.file.*;
import java.text.ParseException;
import java.time.Instant;
import java.util.*;
import org.quartz.CronExpression;

/**
 * Rewrites a file with what Quartz says of its expressions: how many of the probes match, and the sum of their numbers.
 * Run it here: java -cp quartz-2.5.0.jar Record.java quartz-2.5.0.tsv
 */
public class Record {
    public static void main(String[] args) throws Exception {
        Path file = Path.of(args[0]);
        List<String> lines = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            String text = line.split("\t")[0];
            lines.add(text + "\t" + probe(text));
        }
        Files.write(file, lines);
    }

    static String probe(String text) {
        try {
            CronExpression cron = new CronExpression(text);
            cron.setTimeZone(TimeZone.getTimeZone("GMT"));
            Instant start = Instant.parse("2027-01-01T00:00:00Z");
            long count = 0, sum = 0;
            for (int i = 0; i < 3000; i++) {
                if (cron.isSatisfiedBy(Date.from(start.plusSeconds(i * 367L * 60)))) {
                    count++;
                    sum += i;
                }
            }
            return count + " " + sum;
        } catch (ParseException e) {
            return "unreadable";
        }
    }
}
