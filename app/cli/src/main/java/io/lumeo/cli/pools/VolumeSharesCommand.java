package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.service.share.ShareService;
import io.lumeo.service.share.ShareService.ShareView;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo volume shares`: shows how this host publishes a volume.
@Command(
    name = "shares",
    description = "The properties share-smb, share-nfs and snapshot-dir publish a mounted volume.")
final class VolumeSharesCommand implements Callable<Integer> {
  private static final List<Column<ShareView>> COLUMNS =
      List.of(
          Column.text("KIND", row -> JsonRecordMapper.enumName(row.kind())),
          Column.text("LOCATION", row -> Objects.requireNonNullElse(row.location(), "-")),
          Column.text("CLIENTS", row -> Objects.requireNonNullElse(row.clients(), "-")),
          Column.text("STATE", row -> Objects.requireNonNullElse(row.problem(), "working")));

  private final CliSession session;

  @Mixin private StorageSystemOptions options = new StorageSystemOptions();

  @Parameters(paramLabel = "VOLUME", description = "The volume: [SYSTEM:][POOL/]NAME.")
  private StorageAddress address = new StorageAddress("", "");

  VolumeSharesCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    var shares = new ShareService(session.context(options)).list(address);
    var printer = session.printer(options);
    if (shares.isEmpty()) {
      printer.document(shares, () -> printer.line("it is not shared; set share-smb or share-nfs"));
    } else {
      printer.list(shares, COLUMNS);
    }
    return ExitCode.OK.code();
  }
}
