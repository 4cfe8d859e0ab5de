/// The commands for replicas on other machines.
package io.lumeo.cli.replica;
