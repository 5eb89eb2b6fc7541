// The work that all products run: a provider of a Nest application context, which starts with the worker.
import 'reflect-metadata';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';

class Rows {
  /** Computes for `ms`, and returns the next number. */
  save({ n, ms }) {
    const end = performance.now() + ms;
    while (performance.now() < end);
    return n + 1;
  }
}
Injectable()(Rows);

class RowsModule {}
Module({ providers: [Rows] })(RowsModule);

const context = await NestFactory.createApplicationContext(RowsModule, { logger: false });
const rows = context.get(Rows);

export const save = (row) => rows.save(row);

/** BullMQ passes a job, whose data is the row. */
export default async (job) => save(job.data);
