package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.OutputFormat;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.iostat.IoStatRow;
import io.lumeo.storage.iostat.OperationRates;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class IoStatFormatterTest {
  @Test
  void csvHasOneHeaderTheTimeAndTheSameColumnsWhateverIsKnown() {
    var text = new StringWriter();
    var formatter = new IoStatFormatter(new ResultPrinter(new PrintWriter(text), OutputFormat.CSV));
    var rates = new OperationRates(2.0, 8192, 0.5, null);
    var unknown =
        new IoStatRow(IoSource.Kind.POOL, "p", "p", "pool", "", null, null, null, null, null);
    var known =
        new IoStatRow(IoSource.Kind.POOL, "p", "p", "pool", "", rates, null, null, null, 3.0);

    for (var rows : List.of(List.<IoStatRow>of(), List.of(unknown), List.of(known))) {
      formatter.print(new IoStatReport("here", Instant.EPOCH, 1, rows, List.of()));
    }

    assertThat(text.toString().lines())
        .satisfiesExactly(
            header ->
                assertThat(header)
                    .startsWith(
                        "endedAt,intervalSeconds,kind,uuid,poolUuid,name,detail,read.perSecond,"),
            row ->
                assertThat(row).isEqualTo("1970-01-01T00:00:00Z,1.0,pool,p,p,pool,,,,,,,,,,,,,,,"),
            row ->
                assertThat(row)
                    .isEqualTo(
                        "1970-01-01T00:00:00Z,1.0,pool,p,p,pool,,2.0,8192.0,0.5,,,,,,,,,,,3.0"));
  }

  @Test
  void tellsIdleFromUnknownAndPrintsEachNoteOnce() {
    var busy = new OperationRates(1200.0, 4 << 20, 0.000_042, 0.0025);
    var rare = new OperationRates(0.2, 0, 1.5, null);
    var idle = new OperationRates(0.0, 0, null, null);
    var bytes = new OperationRates(null, 1 << 20, null, null);
    var rows =
        List.of(
            new IoStatRow(IoSource.Kind.POOL, "p", "p", "pool", "", null, null, null, null, null),
            new IoStatRow(IoSource.Kind.VOLUME, "v", "p", "db", "", busy, idle, rare, 0.5, 12.0),
            new IoStatRow(
                IoSource.Kind.DISK, "p", "p", "disk-1", "node-1", idle, idle, idle, null, 0.01),
            new IoStatRow(
                IoSource.Kind.JOB, "p", "p", "scrub", "pool", bytes, bytes, null, null, null));
    var report = new IoStatReport("here", Instant.EPOCH, 1, rows, List.of("node-2 is down"));
    var text = new StringWriter();
    var formatter =
        new IoStatFormatter(new ResultPrinter(new PrintWriter(text), OutputFormat.TABLE));

    formatter.print(report);
    formatter.print(report);

    assertThat(text.toString()).containsOnlyOnce("note: node-2 is down");
    assertThat(text.toString().lines()).filteredOn("1970-01-01T00:00:00Z"::equals).hasSize(2);
    assertThat(text.toString().lines().map(line -> line.strip().replaceAll(" +", " ")))
        .contains(
            "pool n/a n/a n/a n/a n/a n/a n/a n/a n/a n/a n/a - -",
            "db 1200 0 <1 4 MiB 0 B 42us - 1.5s 2.5ms - n/a 50% 12s",
            "disk node-1/disk-1 0 0 0 0 B 0 B - - - - - - - -",
            "job scrub pool n/a n/a n/a 1 MiB 1 MiB n/a n/a n/a n/a n/a n/a - -");
  }
}
