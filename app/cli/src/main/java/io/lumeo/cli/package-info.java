/// The framework of the command line: shared options, output formats, help and exit codes. The
/// commands are in the subpackages.
///
/// Start with [LumeoCommand], the root command, and [CliSession].
package io.lumeo.cli;
