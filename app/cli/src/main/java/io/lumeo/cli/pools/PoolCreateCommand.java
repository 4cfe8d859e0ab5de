package io.lumeo.cli.pools;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo pool create`: creates a pool's files.

@Command(
    name = "create",
    description = {"Missing files are created. An existing pool is never overwritten."})
final class PoolCreateCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolCommandOptions.WithDryRun change;

  @Mixin private PoolFormatOptions options = new PoolFormatOptions();

  PoolCreateCommand(CliSession session) {
    this.session = session;
    this.change = new PoolCommandOptions.WithDryRun(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {
    var spec = options.spec();
    var created = change.service(session, change.dryRun, false).create(spec);
    var excess =
        spec.metadataBytes() <= created.maxMetadataBytes()
            ? ""
            : "; the requested metadata size of %s was reduced to the maximum of %s"
                .formatted(
                    ByteSize.format(spec.metadataBytes()),
                    ByteSize.format(created.maxMetadataBytes()));
    var pool = created.pool();
    if (pool == null) {
      return change.output.to(session.console()).dryRun(created.plan() + excess);
    }
    var where = change.pool();
    var serve =
        where.isDirectory()
            ? RemedyAction.SERVE_POOL.of(where)
            : RemedyAction.SERVE_POOL_FILES.of();
    var sentence =
        "pool of %s with %s blocks created in %s; serve it with '%s' or add a volume with '%s'"
            .formatted(
                ByteSize.format(pool.dataSizeBytes()),
                ByteSize.format(pool.dataBlockSizeBytes()),
                where,
                change.command(serve),
                change.command(RemedyAction.CREATE_VOLUME.of()));
    change.output.to(session.console()).done(sentence + excess, pool);
    return ExitCode.OK.code();
  }
}
