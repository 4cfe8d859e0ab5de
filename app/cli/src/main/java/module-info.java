import org.jspecify.annotations.NullMarked;

/// The command-line interface: option parsing and output formatting.
@NullMarked
module io.lumeo.cli {
  requires transitive info.picocli;
  requires transitive io.lumeo.service;
  requires static transitive org.jspecify;

  exports io.lumeo.cli;
  exports io.lumeo.cli.cluster;
  exports io.lumeo.cli.files;
  exports io.lumeo.cli.lvm;
  exports io.lumeo.cli.operations;
  exports io.lumeo.cli.pools;
  exports io.lumeo.cli.replica;
  exports io.lumeo.cli.storage;

  opens io.lumeo.cli to
      info.picocli;
  opens io.lumeo.cli.cluster to
      info.picocli;
  opens io.lumeo.cli.files to
      info.picocli;
  opens io.lumeo.cli.lvm to
      info.picocli;
  opens io.lumeo.cli.operations to
      info.picocli;
  opens io.lumeo.cli.pools to
      info.picocli;
  opens io.lumeo.cli.replica to
      info.picocli;
  opens io.lumeo.cli.storage to
      info.picocli;

  provides io.lumeo.pools.PoolCommandFormatter with
      io.lumeo.cli.pools.CliPoolCommandFormatter;
  provides io.lumeo.problem.RemedyCommandFormatter with
      io.lumeo.cli.CliCommandFormatter;
}
