// The worker module of the application. Each deployment changes `version`, so a result shows which code has computed it.
import 'reflect-metadata';
import { createHash } from 'node:crypto';
import { Fail } from '@das-node/client';
import { Injectable, Module } from '@nestjs/common';

export const version = 0;

export const computeDigest = (row, codeVersion) => createHash('sha256').update(`${codeVersion} ${row}`).digest('hex');

export class Rows {
  save(row) {
    if (row.endsWith('/bad')) throw new Fail(`${row} is invalid`);
    return computeDigest(row, version);
  }
}
Injectable()(Rows);

export class WorkerModule {}
Module({ providers: [Rows] })(WorkerModule);
