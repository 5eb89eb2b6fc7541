// The module of the pool: a Nest application with TypeORM and pdfkit. It has no database, because the time of a connection is not ours.
require('reflect-metadata');
const { buffer } = require('node:stream/consumers');
const { Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { TypeOrmModule } = require('@nestjs/typeorm');
const PdfDocument = require('pdfkit');
const { DataSource, EntitySchema } = require('typeorm');
const { version } = require('./version.cjs');

const invoice = new EntitySchema({ name: 'Invoice', columns: { id: { type: 'int', primary: true } } });
const database = TypeOrmModule.forRoot({ type: 'postgres', entities: [invoice], manualInitialization: true });

class AppModule {}
Module({ imports: [database] })(AppModule);
const starting = NestFactory.createApplicationContext(AppModule, { logger: false });

/** pdfkit reads the metrics of its fonts from files next to its code. */
exports.render = async () => {
  const { type } = (await starting).get(DataSource).options;
  const document = new PdfDocument();
  document.text(`Invoice ${version} from ${type}`).end();
  const pdf = await buffer(document);
  return { version, isPdf: pdf.subarray(0, 4).toString() === '%PDF' };
};
