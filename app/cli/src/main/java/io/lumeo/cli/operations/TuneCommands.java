package io.lumeo.cli.operations;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.service.monitoring.TuningService;
import io.lumeo.tuning.TuningReport;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo tune`: benchmarks storage settings.
@Command(
    name = "tune",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Runs fio on temporary volumes, in the free space of a volume group or on empty"
          + " devices. The results are saved for reports and forecasts."
    })
record TuneCommands(CliSession session) {
  private static final List<Column<TuningResult>> RESULTS =
      List.of(
          Column.text("MEASURED", result -> formatParameters(result.parameters())),
          Column.text("FIGURES", result -> measurements(result.figures())));

  @Command(name = "chunk-size", description = "Compare thin pool chunk sizes for each workload.")
  void chunkSize(
      @Mixin TuneOptions options,
      @Option(
              names = "--chunk",
              paramLabel = "SIZE",
              description = "Chunk size to test; repeatable (default: 64K, 256K, 1M).")
          @Nullable List<ByteSize> chunks)
      throws IOException {
    var candidates =
        chunks == null
            ? List.of(64L << 10, 256L << 10, 1L << 20)
            : chunks.stream().map(ByteSize::bytes).toList();
    print(options, tuning(options).chunkSize(candidates));
  }

  @Command(
      name = "snapshot-cost",
      description = "Measure the write overhead of classic and thin snapshots.")
  void snapshotCost(@Mixin TuneOptions options) throws IOException {
    print(options, tuning(options).snapshotCost());
  }

  @Command(
      name = "layout",
      description = "Compare linear, striped, mirrored and thin volume layouts.")
  void layout(@Mixin TuneOptions options) throws IOException {
    print(options, tuning(options).layout());
  }

  private void print(TuneOptions options, TuningReport study) {
    var printer = session.printer(options);
    printer.document(
        study,
        () -> {
          printer.table(study.results(), RESULTS);
          printer.line("");
          study
              .recommendations()
              .forEach(advice -> print(printer, advice.use(), advice.choice(), advice.reasons()));
          study
              .inconclusive()
              .forEach(open -> print(printer, open.use(), "no conclusion", open.reasons()));
        });
  }

  private static void print(
      ResultPrinter printer, String use, String verdict, List<String> reasons) {
    printer.line("for %s: %s".formatted(use, verdict));
    reasons.forEach(reason -> printer.line("    " + reason));
  }

  private static String formatParameters(Map<String, String> parameters) {
    return parameters.entrySet().stream()
        .map(entry -> entry.getKey() + " " + entry.getValue())
        .collect(Collectors.joining(", "));
  }

  private static String measurements(Map<String, Double> measurements) {
    return measurements.entrySet().stream()
        .map(entry -> String.format(Locale.ROOT, "%s %.4g", entry.getKey(), entry.getValue()))
        .collect(Collectors.joining(", "));
  }

  private TuningService tuning(TuneOptions options) throws IOException {
    return new TuningService(
        session.context(options, options.yes), options.place(), options.effort());
  }
}
