class CaptureOrders < ActiveRecord::Migration[6.1]
  include CaptureScript

  def up = run_capture("orders_1.sql")
  def down = run_capture("orders_remove.sql")
end
